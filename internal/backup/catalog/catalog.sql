-- With this search path, every name comes with its schema.
SET search_path = pg_catalog, pg_temp;
SET lock_timeout = '30s';
SET statement_timeout = '5min';
SET jit = off;

WITH members AS (
  SELECT classid, objid FROM pg_depend WHERE deptype = 'e'
), schemas AS (
  SELECT * FROM pg_namespace
  WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'
), relations AS (
  SELECT * FROM pg_class
  WHERE relkind IN ('r', 'p', 'f', 'v', 'm', 'S') AND relnamespace IN (SELECT oid FROM schemas)
    AND oid NOT IN (SELECT objid FROM members WHERE classid = 'pg_class'::regclass)
), objects (kind, name, owner, acl, relation, has_rows) AS (
  SELECT CASE WHEN relkind = 'S' THEN 'sequence' WHEN relkind IN ('v', 'm') THEN 'view' ELSE 'table' END,
    oid::regclass::text, relowner,
    coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner)), oid,
    CASE
      WHEN relkind = 'm' THEN CASE WHEN relispopulated THEN 'some' ELSE 'none' END
      WHEN relkind <> 'r' OR relpersistence <> 'p' THEN NULL
      WHEN has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(oid, 'SELECT')
        AND NOT row_security_active(oid) THEN 'unread'
      WHEN pg_relation_size(oid) = 0 THEN 'none'
      WHEN pg_stat_get_live_tuples(oid) > 0 OR reltuples > 0 THEN 'likely'
    END
  FROM relations
  UNION ALL
  SELECT 'index', indexrelid::regclass::text, NULL, NULL, NULL, NULL
  FROM pg_index WHERE indisvalid AND indrelid IN (SELECT oid FROM relations)
  UNION ALL
  SELECT 'foreign key', format('%I of %s', conname, conrelid::regclass), NULL, NULL, NULL, NULL
  FROM pg_constraint WHERE contype = 'f' AND conparentid = 0 AND conrelid IN (SELECT oid FROM relations)
  UNION ALL
  SELECT 'trigger', format('%I of %s', tgname, tgrelid::regclass), NULL, NULL, NULL, NULL
  FROM pg_trigger WHERE NOT tgisinternal AND tgrelid IN (SELECT oid FROM relations)
  UNION ALL
  SELECT 'policy', format('%I of %s', polname, polrelid::regclass), NULL, NULL, NULL, NULL
  FROM pg_policy WHERE polrelid IN (SELECT oid FROM relations)
  UNION ALL
  SELECT 'routine', oid::regprocedure::text, proowner, coalesce(proacl, acldefault('f', proowner)), NULL, NULL
  FROM pg_proc
  WHERE pronamespace IN (SELECT oid FROM schemas)
    AND oid NOT IN (SELECT objid FROM pg_depend WHERE deptype IN ('e', 'i') AND classid = 'pg_proc'::regclass)
  UNION ALL
  SELECT 'schema', quote_ident(nspname), nspowner, coalesce(nspacl, acldefault('n', nspowner)), NULL, NULL
  FROM schemas WHERE oid NOT IN (SELECT objid FROM members WHERE classid = 'pg_namespace'::regclass)
  UNION ALL
  SELECT 'future ' || CASE defaclobjtype WHEN 'r' THEN 'tables' WHEN 'S' THEN 'sequences' ELSE 'routines' END,
    coalesce((SELECT nspname::text FROM pg_namespace WHERE oid = defaclnamespace), ''), defaclrole, defaclacl, NULL, NULL
  FROM pg_default_acl
  -- Scaleway sets those of its own role together with a permission.
  WHERE defaclobjtype IN ('r', 'S', 'f') AND pg_get_userbyid(defaclrole) !~ '^_rdb'
)
SELECT json_strip_nulls(json_build_object(
  'size', pg_database_size(current_database()),
  'roles', (SELECT json_agg(rolname) FROM pg_roles WHERE rolname !~ '^(pg_|_rdb)'),
  'referenced', (
    SELECT json_agg(DISTINCT pg_get_userbyid(refobjid)) FROM pg_shdepend
    WHERE dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
      AND refclassid = 'pg_authid'::regclass AND classid <> 'pg_extension'::regclass
      AND (classid, objid) NOT IN (SELECT classid, objid FROM members)),
  'extensions', (SELECT json_agg(extname ORDER BY extname) FROM pg_extension),
  'settings', (
    SELECT json_agg(DISTINCT concat_ws(' of ', split_part(setting, '=', 1), pg_get_userbyid(nullif(setrole, 0))))
    FROM pg_db_role_setting, unnest(setconfig) setting
    WHERE setdatabase = (SELECT oid FROM pg_database WHERE datname = current_database())
      AND pg_get_userbyid(setrole) !~ '^_rdb'),
  'objects', json_agg(json_build_object(
    'kind', kind, 'name', name, 'owner', pg_get_userbyid(owner), 'rows', has_rows,
    'grants', (
      SELECT json_agg(json_build_object(
        'role', pg_get_userbyid(nullif(grantee, 0)), 'privilege', privilege_type, 'column', attname,
        'grantable', is_grantable))
      FROM (
        SELECT NULL::name AS attname, acl AS list
        UNION ALL
        SELECT attname, attacl FROM pg_attribute WHERE attrelid = relation AND NOT attisdropped
      ) lists, aclexplode(CASE WHEN cardinality(list) > 0 THEN list END))
  ) ORDER BY kind DESC, name)))
FROM objects;
