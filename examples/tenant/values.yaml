# The namespace is the prefix and the name. The prefix keeps a customer from choosing the name of one of yours.
# Changing either one deletes the namespace, with all that it has.
# Keep the Helm release, or the Argo CD Application, in another namespace.
prefix: customer-
name: ""
# Who works there, such as [oidc:globex].
groups: []
# The ServiceAccounts that deploy there, such as [platform/api].
serviceAccounts: []
