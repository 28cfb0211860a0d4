-- The columns and types in which five event stores keep one event.
\set stream '00000000-0000-0000-0000-000000000007'
\set id '00000000-0000-0000-0000-000000000001'
\set at '2026-01-05 10:00:00+00'
\encoding UTF8
CREATE TABLE sample AS SELECT :'stream'::uuid AS stream, :'id'::uuid AS id, :'at'::timestamptz AS at,
  '{"n": 1}'::jsonb AS data, '{"by": "Zoë"}'::jsonb AS meta,
  convert_to('{"n": 1}', 'UTF8') AS data_bytes, convert_to('{"by": "Zoë"}', 'UTF8') AS meta_bytes;

CREATE SCHEMA message_store;
CREATE TABLE message_store.messages AS SELECT 1::bigint AS global_position, 0::bigint AS position,
  at AT TIME ZONE 'UTC' AS time, stream::text AS stream_name, 'Placed' AS type, data, meta AS metadata, id FROM sample;

CREATE TABLE mt_events AS SELECT 1::bigint AS seq_id, id, stream AS stream_id, 1::bigint AS version, data,
  'Placed' AS type, at AS timestamp, '*DEFAULT*' AS tenant_id, 'Shop.Placed, Shop' AS mt_dotnet_type, meta AS headers,
  NULL::varchar AS correlation_id, 'cause' AS causation_id, false AS is_archived FROM sample;
INSERT INTO mt_events (seq_id, stream_id, type, tenant_id, is_archived)
  SELECT 2, stream, type, tenant, false FROM sample, (VALUES ('tombstone', '*DEFAULT*'), ('Placed', 'other')) v (type, tenant);

CREATE TABLE event_store_events AS SELECT 1::bigint AS id, id AS event_id, 'Placed' AS event_type,
  meta_bytes AS metadata, data_bytes AS data, at AT TIME ZONE 'UTC' AS created_at, '2025-01-01'::timestamp AS valid_at FROM sample;
CREATE TABLE event_store_events_in_streams AS SELECT n::bigint AS id, name AS stream, position, id AS event_id,
  at AT TIME ZONE 'UTC' AS created_at FROM sample, LATERAL (VALUES (0, '$by_type_Placed', NULL), (1, stream::text, 0), (2, 'linked', NULL)) s (n, name, position);

CREATE TABLE domain_event_entry AS SELECT 1::bigint AS global_index, id::text AS event_identifier,
  lo_from_bytea(0, meta_bytes) AS meta_data, lo_from_bytea(0, data_bytes) AS payload, '2' AS payload_revision,
  'Placed' AS payload_type, '2026-01-05T10:00:00.000Z' AS time_stamp, stream::text AS aggregate_identifier,
  0::bigint AS sequence_number, 'Order' AS type FROM sample;

CREATE TABLE events AS SELECT id AS event_id, 'Placed' AS event_type, NULL::uuid AS causation_id,
  stream AS correlation_id, data_bytes AS data, meta_bytes AS metadata, at AS created_at FROM sample;
CREATE TABLE streams AS SELECT n::bigint AS stream_id, name AS stream_uuid, 1::bigint AS stream_version, at AS created_at,
  NULL::timestamptz AS deleted_at FROM sample, LATERAL (VALUES (0, '$all'), (1, stream::text)) s (n, name);
CREATE TABLE stream_events AS SELECT id AS event_id, n::bigint AS stream_id, 1::bigint AS stream_version,
  1::bigint AS original_stream_id, 1::bigint AS original_stream_version FROM sample, generate_series(0, 1) n;
