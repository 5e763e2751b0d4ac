# One object for each way of being restored. The test adds the claims and the owners.
{apiVersion: v1, kind: Namespace, metadata: {name: NAME, labels: {team: red}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, imagePullSecrets: [{name: registry}]}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: orders}, data: {records: 1 2 3}}
---
{apiVersion: example.org/v1, kind: Ledger, metadata: {name: orders}, status: {records: 1 2 3}}
