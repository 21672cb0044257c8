-- A dump of a store that version 0.1 has written. It must never change.
BEGIN TRANSACTION;
CREATE TABLE applied_writes ( at BIGINT NOT NULL, id BIGINT NOT NULL, PRIMARY KEY (at, id) ) WITHOUT ROWID;
CREATE TABLE callbacks ( job BLOB NOT NULL PRIMARY KEY, owner TEXT NOT NULL, client TEXT NOT NULL, receiver TEXT NOT NULL, state TEXT NOT NULL, attempts INTEGER NOT NULL, last_attempt_at BIGINT, last_error TEXT, next_attempt_at BIGINT ) WITHOUT ROWID;
CREATE TABLE children ( parent BLOB NOT NULL, place INTEGER NOT NULL, job BLOB NOT NULL, ended INTEGER NOT NULL DEFAULT 0, distance INTEGER NOT NULL, name TEXT, PRIMARY KEY (parent, place) ) WITHOUT ROWID;
CREATE TABLE content_parts ( content BLOB NOT NULL, place INTEGER NOT NULL, checksum BIGINT NOT NULL, part BLOB NOT NULL, PRIMARY KEY (content, place) );
CREATE TABLE content_users ( content BLOB NOT NULL, job BLOB NOT NULL, PRIMARY KEY (content, job) ) WITHOUT ROWID;
CREATE TABLE fan_outs ( job BLOB NOT NULL PRIMARY KEY, root BLOB NOT NULL, depth INTEGER NOT NULL, requester TEXT NOT NULL, version BIGINT NOT NULL DEFAULT 0, wake_at BIGINT, stopping INTEGER NOT NULL DEFAULT 0, reusable INTEGER NOT NULL DEFAULT 0, tree_jobs BIGINT NOT NULL DEFAULT 0, tree_bytes BIGINT NOT NULL DEFAULT 0, state TEXT NOT NULL DEFAULT '{}' );
CREATE TABLE grapevine_migrations (module TEXT NOT NULL, version INTEGER NOT NULL, oldest INTEGER NOT NULL, checksum TEXT NOT NULL, applied_by TEXT NOT NULL, PRIMARY KEY (module, version));
INSERT INTO "grapevine_migrations" VALUES('storage',1,1,'0d0812aa40f9bd585cda7b1d312aaa41fdbf48ca86ea32d2bb0a8a344e6f26f3','development');
CREATE TABLE job_arrivals ( job BLOB NOT NULL PRIMARY KEY, key_name TEXT, fingerprint BLOB, concurrency_key TEXT, tried_at BIGINT NOT NULL ) WITHOUT ROWID;
CREATE TABLE job_keys ( name TEXT NOT NULL PRIMARY KEY, fingerprint BLOB NOT NULL, job BLOB NOT NULL, client TEXT NOT NULL, submitted_at BIGINT NOT NULL, outcome TEXT, finished_at BIGINT ) WITHOUT ROWID;
CREATE TABLE job_labels ( name TEXT NOT NULL, value TEXT NOT NULL, job BLOB NOT NULL, PRIMARY KEY (name, value, job) ) WITHOUT ROWID;
CREATE TABLE job_links ( predecessor BLOB NOT NULL, job BLOB NOT NULL, PRIMARY KEY (predecessor, job) ) WITHOUT ROWID;
CREATE TABLE job_logs ( job BLOB NOT NULL, attempt INTEGER NOT NULL, ends_at BIGINT NOT NULL, piece BLOB NOT NULL, PRIMARY KEY (job, attempt, ends_at) );
CREATE TABLE job_predecessors ( predecessor BLOB NOT NULL, job BLOB NOT NULL, vital INTEGER NOT NULL, PRIMARY KEY (predecessor, job) ) WITHOUT ROWID;
CREATE TABLE job_readers ( job BLOB NOT NULL, client TEXT NOT NULL, PRIMARY KEY (job, client) ) WITHOUT ROWID;
CREATE TABLE jobs ( id BLOB NOT NULL PRIMARY KEY, owner TEXT, client TEXT NOT NULL, type TEXT NOT NULL, status TEXT NOT NULL, outcome TEXT, worker TEXT, batch BLOB, parent BLOB, counted INTEGER, submitted_at BIGINT NOT NULL, finished_at BIGINT, content_size BIGINT NOT NULL, payload_size BIGINT, secrets TEXT, retried_by BLOB, payload_from BLOB, cancellation TEXT, waits_for TEXT, lane BIGINT NOT NULL, due_at BIGINT NOT NULL, ready_at BIGINT, timeout BIGINT NOT NULL, expires_at BIGINT, wake_at BIGINT NOT NULL, position INTEGER NOT NULL DEFAULT 0, concurrency_key TEXT, concurrency_limit INTEGER, holds_key INTEGER NOT NULL DEFAULT 0, awaited INTEGER, version INTEGER NOT NULL, history TEXT NOT NULL, result_type TEXT, result_digest BLOB, result_large BLOB, result BLOB );
INSERT INTO "jobs" VALUES(X'00000000000070008000000000000001','12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm','ada','echo','SUCCEEDED','SUCCEEDED','12CyoMMASudieeHXBgc7YRL179HU3d9rmpesczTrkqYZpgpEZBUB',NULL,NULL,NULL,1893456000000000001,1893456001000000000,13,9,NULL,NULL,NULL,NULL,NULL,1536123376096778238,1893456000000000000,NULL,60000000000,1893456060000000000,1893456060000000000,0,NULL,NULL,0,NULL,1,'8324fb65{"kind":"AWARDED","job":"00000000-0000-7000-8000-000000000001","at":"2030-01-01T00:00:00Z","attempt":"00000000-0000-7000-8000-000000000001#1","worker":"12CyoMMASudieeHXBgc7YRL179HU3d9rmpesczTrkqYZpgpEZBUB","reservation":"0000000000000000","token":{"high":112,"low":78},"slot":{"bid":{"offer":1,"at":"2030-01-01T00:00:00Z","slots":1},"offeredAt":"2030-01-01T00:00:00Z","recipients":3,"reused":false},"bids":[],"held":false}
9d8af963{"kind":"OFFER_ANNOUNCED","job":"00000000-0000-7000-8000-000000000001","at":"2030-01-01T00:00:00Z","offer":1,"recipients":1}
b1e4ebbb{"kind":"ATTEMPT_STARTED","job":"00000000-0000-7000-8000-000000000001","at":"2030-01-01T00:00:00Z","attempt":"00000000-0000-7000-8000-000000000001#1","confirmed":true}
b776e989{"kind":"ATTEMPT_ENDED","job":"00000000-0000-7000-8000-000000000001","at":"2030-01-01T00:00:00Z","attempt":"00000000-0000-7000-8000-000000000001#1","end":"SUCCEEDED","detail":""}
6b75a826{"kind":"CONCLUDED","job":"00000000-0000-7000-8000-000000000001","at":"2030-01-01T00:00:01Z","outcome":{"job":"00000000-0000-7000-8000-000000000001","type":"echo","status":"SUCCEEDED","requester":"12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm","worker":"12CyoMMASudieeHXBgc7YRL179HU3d9rmpesczTrkqYZpgpEZBUB","attempts":1,"receipt":{"attempt":"00000000-0000-7000-8000-000000000001#1","requester":"12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm","worker":"12CyoMMASudieeHXBgc7YRL179HU3d9rmpesczTrkqYZpgpEZBUB","result":"a4c3ed04a95a3da14a9d235c83d868bed7c0f45cf7f3faa751ee8f50598d2211","usage":{"runTime":"PT0.005S","payloadSize":0,"resultSize":4},"envelope":""},"reward":0}}
','text/plain',X'A4C3ED04A95A3DA14A9D235C83D868BED7C0F45CF7F3FAA751EE8F50598D2211',NULL,X'646F6E65');
INSERT INTO "jobs" VALUES(X'00000000000070008000000000000005','12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm','ada','echo','SUCCEEDED','SUCCEEDED','12CyoMMBdpuCdoHvMsZBpkTg1qzepWMwmoEAbpkEh3MsGNXJczTH',NULL,NULL,NULL,1893456000000000005,1893456005000000000,13,9,NULL,NULL,NULL,NULL,NULL,1536123376096778238,1893456000000000000,NULL,60000000000,1893456060000000000,1893456060000000000,0,NULL,NULL,0,NULL,1,'2a64a22e{"kind":"AWARDED","job":"00000000-0000-7000-8000-000000000005","at":"2030-01-01T00:00:00Z","attempt":"00000000-0000-7000-8000-000000000005#1","worker":"12CyoMMBdpuCdoHvMsZBpkTg1qzepWMwmoEAbpkEh3MsGNXJczTH","reservation":"0000000000000000","token":{"high":112,"low":78},"slot":{"bid":{"offer":1,"at":"2030-01-01T00:00:00Z","slots":1},"offeredAt":"2030-01-01T00:00:00Z","recipients":3,"reused":false},"bids":[],"held":false}
0da75850={"startedAt":"2030-01-01T00:00:00Z","at":"2030-01-01T00:00:05Z","result":"a4c3ed04a95a3da14a9d235c83d868bed7c0f45cf7f3faa751ee8f50598d2211","usage":{"runTime":"PT0.005S","payloadSize":0,"resultSize":4},"reward":7}
','text/plain',X'A4C3ED04A95A3DA14A9D235C83D868BED7C0F45CF7F3FAA751EE8F50598D2211',NULL,X'646F6E65');
INSERT INTO "jobs" VALUES(X'00000000000070008000000000000002','12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm','ada','echo','DIALING',NULL,'12CyoMMAk8x69S37yjLt7W7RLKTmEqxP2KJCNCXxEtVtgcF158iT',NULL,NULL,NULL,1893456000000000002,NULL,9,NULL,NULL,NULL,NULL,NULL,NULL,1536123376096778238,1893456000000000000,NULL,60000000000,1893456060000000000,1893456060000000000,0,NULL,NULL,0,NULL,1,'a6bdc3c9{"kind":"AWARDED","job":"00000000-0000-7000-8000-000000000002","at":"2030-01-01T00:00:00Z","attempt":"00000000-0000-7000-8000-000000000002#1","worker":"12CyoMMAk8x69S37yjLt7W7RLKTmEqxP2KJCNCXxEtVtgcF158iT","reservation":"0000000000000000","token":{"high":112,"low":78},"slot":{"bid":{"offer":1,"at":"2030-01-01T00:00:00Z","slots":1},"offeredAt":"2030-01-01T00:00:00Z","recipients":3,"reused":false},"bids":[],"held":false}
',NULL,NULL,NULL,NULL);
INSERT INTO "jobs" VALUES(X'00000000000070008000000000000003',NULL,'ada','echo','QUEUED',NULL,NULL,NULL,NULL,NULL,1893456000000000003,NULL,9,NULL,NULL,NULL,NULL,NULL,'WORKER',5228909784256524788,1893456000000000000,NULL,60000000000,1893456060000000000,1893456060000000000,0,NULL,NULL,0,NULL,1,'',NULL,NULL,NULL,NULL);
CREATE TABLE large_contents ( id BLOB NOT NULL PRIMARY KEY, size BIGINT NOT NULL, kept_until BIGINT NOT NULL ) WITHOUT ROWID;
CREATE TABLE ledger_envelopes ( envelope BIGINT NOT NULL, received_at BIGINT NOT NULL, requester TEXT NOT NULL, youngest BLOB NOT NULL, marks BLOB NOT NULL, content BLOB NOT NULL, PRIMARY KEY (envelope) );
CREATE TABLE ledger_facets ( envelope BIGINT NOT NULL, worker TEXT NOT NULL, type TEXT NOT NULL, status TEXT NOT NULL, PRIMARY KEY (envelope, worker, type, status) ) WITHOUT ROWID;
CREATE TABLE ledger_horizons ( requester TEXT NOT NULL, job BLOB NOT NULL, PRIMARY KEY (requester) );
CREATE TABLE ledger_jobs ( scope BIGINT NOT NULL, job BLOB NOT NULL, envelope BIGINT NOT NULL, PRIMARY KEY (scope, job) ) WITHOUT ROWID;
CREATE TABLE ledger_totals ( role TEXT NOT NULL, peer TEXT NOT NULL, jobs BIGINT NOT NULL, run_time BIGINT NOT NULL, payload_bytes BIGINT NOT NULL, result_bytes BIGINT NOT NULL, PRIMARY KEY (role, peer) );
CREATE TABLE owners ( peer TEXT NOT NULL PRIMARY KEY, epoch BIGINT NOT NULL, lease_until BIGINT NOT NULL, fenced INTEGER NOT NULL, network TEXT, schedules TEXT, addresses TEXT );
INSERT INTO "owners" VALUES('12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm',1798705186123,0,1,NULL,NULL,NULL);
CREATE TABLE peer_names ( peer TEXT NOT NULL PRIMARY KEY, name TEXT NOT NULL, last_seen BIGINT NOT NULL ) WITHOUT ROWID;
CREATE TABLE queue_starts ( type TEXT NOT NULL, at BIGINT NOT NULL, starts INTEGER NOT NULL, PRIMARY KEY (type, at) ) WITHOUT ROWID;
CREATE TABLE queues ( type TEXT NOT NULL PRIMARY KEY, paused INTEGER NOT NULL DEFAULT 0, changed_at BIGINT, rate_jobs INTEGER, rate_per BIGINT, reward BIGINT NOT NULL DEFAULT 0, attempt_timeout BIGINT, max_attempts INTEGER, backoff_initial BIGINT, backoff_max BIGINT ) WITHOUT ROWID;
INSERT INTO "queues" VALUES('echo',0,NULL,NULL,NULL,7,NULL,NULL,NULL,NULL);
CREATE TABLE rewards ( worker TEXT NOT NULL, requester TEXT NOT NULL, reward BIGINT NOT NULL, PRIMARY KEY (worker, requester) ) WITHOUT ROWID;
INSERT INTO "rewards" VALUES('12CyoMMBdpuCdoHvMsZBpkTg1qzepWMwmoEAbpkEh3MsGNXJczTH','12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm',7);
CREATE TABLE schedules ( name TEXT NOT NULL, client TEXT NOT NULL, origin TEXT NOT NULL, paused INTEGER NOT NULL, next_run_at BIGINT NOT NULL, planned_at BIGINT NOT NULL, last_job BLOB, last_outcome TEXT, skipped BIGINT NOT NULL DEFAULT 0, skipped_in_row BIGINT NOT NULL DEFAULT 0, skipped_at BIGINT, skip_reason TEXT, cron TEXT NOT NULL, zone TEXT NOT NULL, version INTEGER NOT NULL, template TEXT NOT NULL, payload BLOB NOT NULL, PRIMARY KEY (name, client) );
INSERT INTO "schedules" VALUES('nightly','ada','CLIENT',0,1893466800000000000,1893456000000000000,NULL,NULL,0,0,NULL,NULL,'0 3 * * *','Z',1,'{"kind":"SUBMITTED","job":"00000000-0000-7000-8000-000000000004","at":"2030-01-01T00:00:00.000000004Z","spec":{"id":"00000000-0000-7000-8000-000000000004","type":"echo","payload":"93e36de797564e8a5b21bdd05c56afd643e3ea019a73d42bd77ebea27c331e47 text/plain","options":{"timeout":"PT1M","labels":{},"maxAttempts":3,"delivery":"AT_LEAST_ONCE","requirements":{"hard":[],"soft":[]},"priority":"NORMAL","workers":[]},"client":"ada"},"requester":"12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm"}',X'7061796C6F61642034');
CREATE TABLE seen_keys ( parent BLOB NOT NULL, name BLOB NOT NULL, PRIMARY KEY (parent, name) ) WITHOUT ROWID;
CREATE TABLE store_facts ( name TEXT NOT NULL PRIMARY KEY, value TEXT NOT NULL );
CREATE TABLE submissions ( job BLOB NOT NULL PRIMARY KEY, submission TEXT NOT NULL, payload_type TEXT, payload_digest BLOB NOT NULL, payload_large BLOB, payload BLOB NOT NULL );
INSERT INTO "submissions" VALUES(X'00000000000070008000000000000001','3ae00be7{"kind":"SUBMITTED","job":"00000000-0000-7000-8000-000000000001","at":"2030-01-01T00:00:00.000000001Z","spec":{"id":"00000000-0000-7000-8000-000000000001","type":"echo","payload":"6eea669bf3561ac9bf504b7683d5222675181e4c356a1d15f9b857c2ed30c5b1 text/plain","options":{"timeout":"PT1M","labels":{},"maxAttempts":3,"delivery":"AT_LEAST_ONCE","requirements":{"hard":[],"soft":[]},"priority":"NORMAL","workers":[]},"client":"ada"},"requester":"12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm"}
','text/plain',X'6EEA669BF3561AC9BF504B7683D5222675181E4C356A1D15F9B857C2ED30C5B1',NULL,X'7061796C6F61642031');
INSERT INTO "submissions" VALUES(X'00000000000070008000000000000005','ef674838{"kind":"SUBMITTED","job":"00000000-0000-7000-8000-000000000005","at":"2030-01-01T00:00:00.000000005Z","spec":{"id":"00000000-0000-7000-8000-000000000005","type":"echo","payload":"f8c29732888cff5995689ee68477041a70ea612423e68cc078e02519d5021a34 text/plain","options":{"timeout":"PT1M","labels":{},"maxAttempts":3,"delivery":"AT_LEAST_ONCE","requirements":{"hard":[],"soft":[]},"priority":"NORMAL","workers":[]},"client":"ada"},"requester":"12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm"}
','text/plain',X'F8C29732888CFF5995689EE68477041A70EA612423E68CC078E02519D5021A34',NULL,X'7061796C6F61642035');
INSERT INTO "submissions" VALUES(X'00000000000070008000000000000002','35466e25{"kind":"SUBMITTED","job":"00000000-0000-7000-8000-000000000002","at":"2030-01-01T00:00:00.000000002Z","spec":{"id":"00000000-0000-7000-8000-000000000002","type":"echo","payload":"d2a81b0b3d1ea58bbafcd5e3e10e6ec1ac4c0f7e901ecc7cffdcd5a30a1f416a text/plain","options":{"timeout":"PT1M","labels":{},"maxAttempts":3,"delivery":"AT_LEAST_ONCE","requirements":{"hard":[],"soft":[]},"priority":"NORMAL","workers":[]},"client":"ada"},"requester":"12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm"}
','text/plain',X'D2A81B0B3D1EA58BBAFCD5E3E10E6EC1AC4C0F7E901ECC7CFFDCD5A30A1F416A',NULL,X'7061796C6F61642032');
INSERT INTO "submissions" VALUES(X'00000000000070008000000000000003','02781055{"kind":"SUBMITTED","job":"00000000-0000-7000-8000-000000000003","at":"2030-01-01T00:00:00.000000003Z","spec":{"id":"00000000-0000-7000-8000-000000000003","type":"echo","payload":"a837b2378542e78a8344462f425a37a6c555f03d843a911d9200d2ab2a597dd5 text/plain","options":{"timeout":"PT1M","labels":{},"maxAttempts":3,"delivery":"AT_LEAST_ONCE","requirements":{"hard":[],"soft":[]},"priority":"NORMAL","workers":["12CyoMMBdpuCdoHvMsZBpkTg1qzepWMwmoEAbpkEh3MsGNXJczTH","12CyoMMBw4Da8b3X9vHxPqF6F2Ax1jAU2HsVM2pLB6KC8Hx58whZ"]},"client":"ada"},"requester":"12CyoMSHDH3yWgFpJqFoMocJ3SdcK8StRBWjqtzJuiURfvQzTkMm"}
','text/plain',X'A837B2378542E78A8344462F425A37A6C555F03D843A911D9200D2AB2A597DD5',NULL,X'7061796C6F61642033');
CREATE TABLE unique_jobs ( name BLOB NOT NULL PRIMARY KEY, job BLOB NOT NULL UNIQUE ) WITHOUT ROWID;
CREATE TABLE worker_results ( worker TEXT NOT NULL, requester TEXT NOT NULL, job BLOB NOT NULL, attempt INTEGER NOT NULL, reservation BIGINT NOT NULL, finished_at BIGINT NOT NULL, run_time BIGINT NOT NULL, payload_size BIGINT NOT NULL, digest BLOB NOT NULL, media_type TEXT NOT NULL, content BLOB NOT NULL, large BLOB, PRIMARY KEY (worker, requester, job, attempt, reservation) );
CREATE INDEX jobs_waiting ON jobs (waits_for, lane, due_at, id, content_size, ready_at) WHERE waits_for IS NOT NULL;
CREATE INDEX jobs_by_time ON jobs (waits_for, wake_at) WHERE waits_for = 'TIME' OR waits_for = 'WORKER';
CREATE INDEX jobs_claimed ON jobs (owner, id) WHERE outcome IS NULL AND owner IS NOT NULL;
CREATE INDEX jobs_finished ON jobs (outcome, client, finished_at, content_size, parent, id, type) WHERE outcome IS NOT NULL;
CREATE INDEX jobs_with_payload ON jobs (outcome, finished_at) WHERE outcome = 'SUCCEEDED' AND payload_size > 4096 AND parent IS NULL;
CREATE INDEX jobs_dead ON jobs (outcome, id, type, batch, parent, retried_by) WHERE outcome <> 'SUCCEEDED';
CREATE INDEX jobs_by_batch ON jobs (batch, id) WHERE batch IS NOT NULL;
CREATE INDEX jobs_by_key ON jobs (concurrency_key, holds_key, coalesce(waits_for, ''), wake_at, position, id) WHERE concurrency_key IS NOT NULL AND outcome IS NULL;
CREATE INDEX jobs_cancelled ON jobs (coalesce(owner, ''), submitted_at) WHERE cancellation IS NOT NULL AND outcome IS NULL;
CREATE INDEX jobs_chained ON jobs (payload_from) WHERE payload_from IS NOT NULL AND outcome IS NULL;
CREATE INDEX jobs_awaited ON jobs (awaited) WHERE awaited = 1 AND outcome IS NOT NULL;
CREATE INDEX jobs_to_erase ON jobs (type) WHERE secrets = 'STORED' AND outcome IS NOT NULL;
CREATE INDEX fan_outs_by_time ON fan_outs (wake_at) WHERE wake_at IS NOT NULL;
CREATE INDEX jobs_cancelled_parents ON jobs (submitted_at) WHERE cancellation IS NOT NULL AND coalesce(waits_for, '') = 'CHILDREN';
CREATE INDEX jobs_uncounted ON jobs (parent) WHERE parent IS NOT NULL AND counted IS NULL AND outcome IS NOT NULL;
CREATE UNIQUE INDEX children_by_job ON children (parent, job);
CREATE INDEX children_by_end ON children (parent, ended, place);
CREATE INDEX job_predecessors_by_job ON job_predecessors (job);
CREATE INDEX job_links_by_job ON job_links (job);
CREATE INDEX schedules_by_time ON schedules (next_run_at, planned_at, skipped_in_row) WHERE paused = 0;
CREATE INDEX schedules_by_job ON schedules (last_job);
CREATE INDEX job_labels_by_job ON job_labels (job);
CREATE INDEX job_keys_by_job ON job_keys (job, outcome, client);
CREATE INDEX job_keys_kept ON job_keys (client, submitted_at) WHERE outcome IS NOT NULL;
CREATE INDEX job_arrivals_in_turn ON job_arrivals (tried_at, job);
CREATE INDEX job_arrivals_by_key ON job_arrivals (key_name);
CREATE INDEX job_arrivals_in_order ON job_arrivals (concurrency_key, job) WHERE concurrency_key IS NOT NULL;
CREATE INDEX callbacks_pending ON callbacks (next_attempt_at, owner, client, receiver) WHERE next_attempt_at IS NOT NULL;
CREATE INDEX worker_results_by_large ON worker_results (large) WHERE large IS NOT NULL;
CREATE INDEX ledger_envelopes_by_time ON ledger_envelopes (received_at, envelope);
COMMIT;
