value() { kubectl get secret database -o "jsonpath={.data.$1}" | base64 -d; }
export PGUSER=app PGDATABASE=app PGHOST="$(value PGHOST)" PGPASSWORD="$(value PGPASSWORD)"
