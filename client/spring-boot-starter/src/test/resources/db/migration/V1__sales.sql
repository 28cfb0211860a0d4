CREATE TABLE sale (log_position BIGINT);
