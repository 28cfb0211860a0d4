BEGIN TRANSACTION;
CREATE TABLE sale (number bigint, line text);
INSERT INTO "sale" VALUES(0,'customer/ada 1 released');
INSERT INTO "sale" VALUES(1,'customer/bob 2 released');
INSERT INTO "sale" VALUES(2,'customer/ada 5 released');
CREATE TABLE varve_log_checkpoint (
  projection   VARCHAR(100) NOT NULL,
  log          VARCHAR(128) NOT NULL,
  log_identity VARCHAR(36)  NOT NULL,
  log_position BIGINT       NOT NULL,
  PRIMARY KEY (projection, log)
);
INSERT INTO "varve_log_checkpoint" VALUES('sales','sales','1b51cd9c-6d09-fa68-f506-3265e5de796e',31);
CREATE TABLE varve_parked_source (
  projection     VARCHAR(100) NOT NULL,
  log            VARCHAR(128) NOT NULL,
  source         TEXT         NOT NULL,
  first_version  BIGINT       NOT NULL,
  first_position BIGINT       NOT NULL,
  error          TEXT         NOT NULL,
  PRIMARY KEY (projection, log, source)
);
INSERT INTO "varve_parked_source" VALUES('sales','sales','customer/bob',2,15,'ValueError~3a a negative sale');
CREATE TABLE varve_read_model (
  projection VARCHAR(100) NOT NULL PRIMARY KEY,
  generation INTEGER      NOT NULL,
  selection  TEXT         NOT NULL
);
INSERT INTO "varve_read_model" VALUES('sales',2,'+Sold -Named -Viewed =sales ~3fNamed ~3fViewed @customer/');
COMMIT;
