. ./login.sh
kubectl patch configmap records -p "{\"data\": {\"last\": \"$1\"}}"
sql "insert into records values ($1); create table migration_$1 ()"
