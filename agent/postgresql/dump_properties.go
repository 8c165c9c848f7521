package postgresql

// propertiesQuery returns the statements that pg_dumpall leaves out: the settings of all roles, and the owner, the settings
// and the privileges of the two databases that initdb creates. One of those is where service=main puts its tables. The
// stored value of a list is already quoted as SQL requires.
const propertiesQuery = `WITH databases AS (SELECT * FROM pg_database WHERE datname IN ('postgres', 'template1')),
statements (step, statement) AS (
	SELECT 1, format('ALTER DATABASE %I OWNER TO %s', datname, datdba::regrole) FROM databases
	UNION ALL
	SELECT 2, format('ALTER DATABASE %I CONNECTION LIMIT %s', datname, datconnlimit) FROM databases WHERE datconnlimit >= 0
	UNION ALL
	SELECT 3, format('REVOKE ALL ON DATABASE %I FROM PUBLIC', datname) FROM databases WHERE datacl IS NOT NULL
	UNION ALL
	SELECT 4, format('GRANT %s ON DATABASE %I TO %s%s', privilege_type, datname,
		CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
	FROM databases, aclexplode(datacl) WHERE grantee <> datdba
	UNION ALL
	SELECT 5, format('ALTER ROLE %s%s SET %I TO %s', CASE setrole WHEN 0 THEN 'ALL' ELSE setrole::regrole::text END,
		' IN DATABASE ' || quote_ident(datname), option_name,
		CASE WHEN option_name !~ '^(search_path|temp_tablespaces|\w+_preload_libraries)$' THEN quote_literal(option_value)
			WHEN option_value IN ('', '""') THEN quote_literal('') ELSE option_value END)
	FROM pg_db_role_setting LEFT JOIN databases ON databases.oid = setdatabase, pg_options_to_table(setconfig)
	WHERE datname IS NOT NULL OR setrole = 0 AND setdatabase = 0)
SELECT string_agg(statement || E';\n', '' ORDER BY step, statement) FROM statements`
