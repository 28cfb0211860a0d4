CREATE TABLE public.sale (
    number bigint,
    line text
);
CREATE TABLE public.varve_log_checkpoint (
    projection character varying(100) NOT NULL,
    log character varying(128) NOT NULL,
    log_identity character varying(36) NOT NULL,
    log_position bigint NOT NULL
);
CREATE TABLE public.varve_parked_source (
    projection character varying(100) NOT NULL,
    log character varying(128) NOT NULL,
    source text NOT NULL,
    first_version bigint NOT NULL,
    first_position bigint NOT NULL,
    error text NOT NULL
);
CREATE TABLE public.varve_read_model (
    projection character varying(100) NOT NULL,
    generation integer NOT NULL,
    selection text NOT NULL
);
INSERT INTO public.sale VALUES (0, 'customer/ada 1 released');
INSERT INTO public.sale VALUES (1, 'customer/bob 2 released');
INSERT INTO public.sale VALUES (2, 'customer/ada 5 released');
INSERT INTO public.varve_log_checkpoint VALUES ('sales', 'sales', 'd65ae171-f0d7-f2a2-21f3-a48ca483e073', 15);
INSERT INTO public.varve_parked_source VALUES ('sales', 'sales', 'customer/bob', 2, 7, 'a negative sale');
INSERT INTO public.varve_read_model VALUES ('sales', 2, '=sales @customer/ +Sold -Viewed');
ALTER TABLE ONLY public.varve_log_checkpoint
    ADD CONSTRAINT varve_log_checkpoint_pkey PRIMARY KEY (projection, log);
ALTER TABLE ONLY public.varve_parked_source
    ADD CONSTRAINT varve_parked_source_pkey PRIMARY KEY (projection, log, source);
ALTER TABLE ONLY public.varve_read_model
    ADD CONSTRAINT varve_read_model_pkey PRIMARY KEY (projection);
