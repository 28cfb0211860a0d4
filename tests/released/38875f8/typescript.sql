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
INSERT INTO public.line VALUES ('shop-a', 1);
INSERT INTO public.line VALUES ('shop-a', 2);
INSERT INTO public.line VALUES ('shop-b', 1);
INSERT INTO public.line VALUES ('shop-b', 2);
INSERT INTO public.varve_log_checkpoint VALUES ('lines', 'shop-a', 'c413eb9e-7917-49e4-6059-487ea3658dec', 2);
INSERT INTO public.varve_log_checkpoint VALUES ('lines', 'shop-b', 'fce67d5d-be3d-8679-4ad0-279d11b8e426', 2);
ALTER TABLE ONLY public.varve_log_checkpoint
    ADD CONSTRAINT varve_log_checkpoint_pkey PRIMARY KEY (projection, log);
