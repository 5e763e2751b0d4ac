# The tenant's namespace. Keep the Helm release, or the Argo CD Application, in another one.
name: ""
# Who works there, such as [oidc:globex].
groups: []
# The ServiceAccounts that deploy there, such as [platform/api].
serviceAccounts: []
