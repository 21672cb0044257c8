-- Lists of one client's or one type's finished jobs, which would otherwise pass over the millions that others have.
-- Only JobListing uses the expression, so that no planner chooses these indexes for another statement.
CREATE INDEX jobs_of_client ON jobs ((outcome || ''), client, id, type) WHERE parent IS NULL AND (outcome || '') IS NOT NULL;
CREATE INDEX jobs_of_type ON jobs ((outcome || ''), type, id) WHERE parent IS NULL AND (outcome || '') IS NOT NULL;
