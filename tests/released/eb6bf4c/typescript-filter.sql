CREATE TABLE public.line (
    log text,
    version bigint
);
CREATE TABLE public.varve_log_checkpoint (
    projection character varying(100) NOT NULL,
    log character varying(128) NOT NULL,
    log_identity character varying(36) NOT NULL,
    log_position bigint NOT NULL
);
INSERT INTO public.line VALUES ('carts', 1);
INSERT INTO public.line VALUES ('carts', 3);
INSERT INTO public.varve_log_checkpoint VALUES ('$filter', 'lines', '9bfa98efbc5ed8943caddc362b0cc100', 0);
INSERT INTO public.varve_log_checkpoint VALUES ('lines', 'carts', 'b888c823-23b8-f475-ff5f-eb115eefd1d1', 6);
ALTER TABLE ONLY public.varve_log_checkpoint
    ADD CONSTRAINT varve_log_checkpoint_pkey PRIMARY KEY (projection, log);
