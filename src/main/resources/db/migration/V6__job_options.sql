-- The options of a job are one object. It opens before the timeout, and the brace that closed the preferences closes it.
-- Only the first "timeout" is meant: a label may have that name too.
UPDATE job_events
SET event = substr(event, 1, ${position}(event, ',"timeout":'))
  || '"options":{'
  || replace(substr(event, ${position}(event, ',"timeout":') + 1), ',"preferences":{', ',')
WHERE event LIKE '{"event":"submitted",%,"preferences":{%';
