# Strategic merge patch on the machine configuration of every node.
apiVersion: v1alpha1
kind: SysctlConfig
params:
  vm.max_map_count: "262144" # search engines and some databases refuse to start with less
