package kube

import (
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"
	discovery "k8s.io/api/discovery/v1"
	networking "k8s.io/api/networking/v1"
	rbac "k8s.io/api/rbac/v1"
	storage "k8s.io/api/storage/v1"
)

// The resources that bastide uses. A package that alone needs a custom one defines it with NewResource.
var (
	ConfigMaps                        = NewResource("v1", "configmaps")
	Events                            = NewResource("v1", "events")
	Namespaces                        = NewResource("v1", "namespaces")
	Nodes                             = NewResource("v1", "nodes")
	PersistentVolumeClaims            = NewResource("v1", "persistentvolumeclaims")
	PersistentVolumes                 = NewResource("v1", "persistentvolumes")
	Pods                              = NewResource("v1", "pods")
	ReplicationControllers            = NewResource("v1", "replicationcontrollers")
	LimitRanges                       = NewResource("v1", "limitranges")
	ResourceQuotas                    = NewResource("v1", "resourcequotas")
	Secrets                           = NewResource("v1", "secrets")
	ServiceAccounts                   = NewResource("v1", "serviceaccounts")
	Services                          = NewResource("v1", "services")
	ValidatingAdmissionPolicies       = NewResource("admissionregistration.k8s.io/v1", "validatingadmissionpolicies")
	ValidatingAdmissionPolicyBindings = NewResource("admissionregistration.k8s.io/v1", "validatingadmissionpolicybindings")
	CustomResourceDefinitions         = NewResource("apiextensions.k8s.io/v1", "customresourcedefinitions")
	ControllerRevisions               = NewResource("apps/v1", "controllerrevisions")
	DaemonSets                        = NewResource("apps/v1", "daemonsets")
	Deployments                       = NewResource("apps/v1", "deployments")
	ReplicaSets                       = NewResource("apps/v1", "replicasets")
	StatefulSets                      = NewResource("apps/v1", "statefulsets")
	HorizontalPodAutoscalers          = NewResource("autoscaling/v1", "horizontalpodautoscalers")
	CronJobs                          = NewResource("batch/v1", "cronjobs")
	Jobs                              = NewResource("batch/v1", "jobs")
	CertificateSigningRequests        = NewResource("certificates.k8s.io/v1", "certificatesigningrequests")
	Leases                            = NewResource("coordination.k8s.io/v1", "leases")
	EndpointSlices                    = NewResource("discovery.k8s.io/v1", "endpointslices")
	IngressClasses                    = NewResource("networking.k8s.io/v1", "ingressclasses")
	Ingresses                         = NewResource("networking.k8s.io/v1", "ingresses")
	NetworkPolicies                   = NewResource("networking.k8s.io/v1", "networkpolicies")
	PodDisruptionBudgets              = NewResource("policy/v1", "poddisruptionbudgets")
	ClusterRoleBindings               = NewResource("rbac.authorization.k8s.io/v1", "clusterrolebindings")
	ClusterRoles                      = NewResource("rbac.authorization.k8s.io/v1", "clusterroles")
	RoleBindings                      = NewResource("rbac.authorization.k8s.io/v1", "rolebindings")
	PriorityClasses                   = NewResource("scheduling.k8s.io/v1", "priorityclasses")
	CSIDrivers                        = NewResource("storage.k8s.io/v1", "csidrivers")
	CSINodes                          = NewResource("storage.k8s.io/v1", "csinodes")
	StorageClasses                    = NewResource("storage.k8s.io/v1", "storageclasses")
	VolumeAttachments                 = NewResource("storage.k8s.io/v1", "volumeattachments")

	Gateways   = NewResource("gateway.networking.k8s.io/v1", "gateways")
	GRPCRoutes = NewResource("gateway.networking.k8s.io/v1", "grpcroutes")
	HTTPRoutes = NewResource("gateway.networking.k8s.io/v1", "httproutes")
)

// Listed are the types whose resource Client.List knows. Each needs its case in resourceOf.
type Listed interface {
	core.ConfigMap | core.Event | core.Namespace | core.Node | core.PersistentVolumeClaim |
		core.PersistentVolume | core.Pod | core.ResourceQuota | core.Secret | core.ServiceAccount |
		core.Service | apps.DaemonSet | apps.Deployment | apps.StatefulSet | batch.CronJob | batch.Job |
		coordination.Lease | discovery.EndpointSlice | networking.Ingress | networking.NetworkPolicy |
		rbac.ClusterRoleBinding | rbac.RoleBinding | storage.CSINode | storage.StorageClass |
		storage.VolumeAttachment
}

func resourceOf[T Listed]() Resource {
	switch any(new(T)).(type) {
	case *core.ConfigMap:
		return ConfigMaps
	case *core.Event:
		return Events
	case *core.Namespace:
		return Namespaces
	case *core.Node:
		return Nodes
	case *core.PersistentVolumeClaim:
		return PersistentVolumeClaims
	case *core.PersistentVolume:
		return PersistentVolumes
	case *core.Pod:
		return Pods
	case *core.ResourceQuota:
		return ResourceQuotas
	case *core.Secret:
		return Secrets
	case *core.ServiceAccount:
		return ServiceAccounts
	case *core.Service:
		return Services
	case *apps.DaemonSet:
		return DaemonSets
	case *apps.Deployment:
		return Deployments
	case *apps.StatefulSet:
		return StatefulSets
	case *batch.CronJob:
		return CronJobs
	case *batch.Job:
		return Jobs
	case *coordination.Lease:
		return Leases
	case *discovery.EndpointSlice:
		return EndpointSlices
	case *networking.Ingress:
		return Ingresses
	case *networking.NetworkPolicy:
		return NetworkPolicies
	case *rbac.ClusterRoleBinding:
		return ClusterRoleBindings
	case *rbac.RoleBinding:
		return RoleBindings
	case *storage.CSINode:
		return CSINodes
	case *storage.StorageClass:
		return StorageClasses
	case *storage.VolumeAttachment:
		return VolumeAttachments
	}
	panic("a type of Listed has no resource")
}
