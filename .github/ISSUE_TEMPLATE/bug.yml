name: Bug report
description: bastide failed, or did something other than its manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        This report is public. If you found a way to secrets or rights that somebody should not have, report it in
        private instead, as `SECURITY.md` describes. Never attach `age.key`, `secrets.age`, an SSH key or an API key.
  - type: textarea
    id: happened
    attributes:
      label: What happened?
      description: Paste the command and all that it printed, and say what you expected instead.
    validations:
      required: true
  - type: textarea
    id: version
    attributes:
      label: Version
      description: Paste the output of `bastide --version`.
      render: text
    validations:
      required: true
  - type: dropdown
    id: where
    attributes:
      label: Where did it happen?
      options:
        - At Scaleway
        - In the simulated region
        - In a command that needs neither
    validations:
      required: true
  - type: textarea
    id: support
    attributes:
      label: The archive of `bastide support`
      description: |
        Run `bastide support ENV`, and drag the archive into this field. The command works even without a key or a
        cluster. It masks secrets, but other programs wrote the logs, so read the archive before you attach it.
  - type: textarea
    id: probe
    attributes:
      label: The result of `bastide probe`
      description: |
        If Scaleway behaved differently from the simulated region, run `bastide probe ENV --verbose` and paste its result.
        The result has no secret and no ID of your account. Without `--paid`, the command runs only the free experiments.
      render: text
