package mask

// PodFields are the harmless fields of pods and their templates. Commands, arguments, annotations,
// and the values of variables and headers are not among them.
//
//nolint:lll // it has long lines of data
const PodFields = `# name namespace app image imagePullPolicy protocol port targetPort scheme path mountPath subPath mountPropagation
	fieldPath apiVersion kind key operator values effect topologyKey whenUnsatisfiable type medium sizeLimit cpu memory
	ephemeral-storage storage serviceAccount serviceAccountName priorityClassName runtimeClassName schedulerName restartPolicy
	dnsPolicy nodeName hostname subdomain secretName claimName storageClassName accessModes volumeMode add drop workingDir
	terminationMessagePath terminationMessagePolicy resource divisor maxSurge maxUnavailable schedule timeZone concurrencyPolicy
	serviceName podManagementPolicy updateStrategy host hostIP level`

// ProgramPlaces are the keys under which programs of Kubernetes and etcd get their flags and
// settings. These programs refuse names that they do not know, so the names say what a value is.
const ProgramPlaces = "extraArgs|extraConfig"
