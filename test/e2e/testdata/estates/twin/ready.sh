# Waits until the workloads are ready.
exec bastide door staging -- kubectl rollout status --filename "$ESTATES/twin/workloads.yaml"
