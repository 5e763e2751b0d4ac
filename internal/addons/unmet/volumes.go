package unmet

import (
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
)

// smallestVolume is the least number of bytes that Block Storage sells.
const smallestVolume = 1e9

// classes are the StorageClasses of a file or of a cluster.
type classes []storage.StorageClass

// of returns the class that a claim names, or else the default classes.
func (all classes) of(claim core.PersistentVolumeClaim) classes {
	name := className(claim)
	return slices.DeleteFunc(slices.Clone(all), func(c storage.StorageClass) bool {
		if name != nil {
			return c.Name != *name
		}
		return c.Annotations["storageclass.kubernetes.io/is-default-class"] != "true"
	})
}

// className returns nil for the default class, and an empty name for a claim that wants no class.
func className(claim core.PersistentVolumeClaim) *string {
	if name, annotated := claim.Annotations[core.BetaStorageClassAnnotation]; annotated {
		return &name
	}
	return claim.Spec.StorageClassName
}

// refuse says why none of the classes can create a claim's volume. It is empty if one may, or if there is no class.
func (all classes) refuse(claim core.PersistentVolumeClaim) string {
	name := className(claim)
	wantsNoClass := name != nil && *name == ""
	if len(all) == 0 || wantsNoClass {
		return ""
	}

	var names []string
	for _, c := range all {
		names = append(names, c.Name)
	}
	choose := "set storageClassName to " + strings.Join(names, " or ")

	switch chosen := all.of(claim); {
	case len(chosen) == 0 && name == nil:
		return "names no StorageClass, and none is the default; " + choose
	case len(chosen) == 0:
		return "asks for the unknown StorageClass " + *name + "; add that class, or " + choose
	case slices.ContainsFunc(chosen, func(c storage.StorageClass) bool { return c.Provisioner != reclaim.Driver }):
		return ""
	}
	return beyondBlockStorage(claim.Spec)
}

// beyondBlockStorage says why Scaleway's storage driver refuses a claim.
func beyondBlockStorage(claim core.PersistentVolumeClaimSpec) string {
	for _, mode := range claim.AccessModes {
		if mode == core.ReadWriteMany || mode == core.ReadOnlyMany {
			return "asks for " + string(mode) + ", but a Block Storage volume attaches to only one node; " +
				"use ReadWriteOnce, or share the files through a bucket"
		}
	}

	size := claim.Resources.Requests.Storage().Value()
	if size > 0 && max(size, claim.Resources.Limits.Storage().Value()) < smallestVolume {
		return "asks for less than 1 GB, which is the smallest Block Storage volume; request at least 1Gi"
	}
	return ""
}

// lacksVolume says why nothing in the file can give a claim its volume.
func (s Supply) lacksVolume(claim core.PersistentVolumeClaim) string {
	chosen := s.classes.of(claim)
	name := className(claim)
	if len(chosen) > 0 {
		name = &chosen[0].Name
	} else if name == nil {
		name = new("")
	}

	static := claim.Spec.VolumeName != "" || s.staticClasses.Has(*name)
	classMayCome := len(chosen) == 0 && (!s.complete || s.otherDriver)
	if static || classMayCome {
		return ""
	}
	return s.classes.refuse(claim)
}

// claimsOf returns the claim that an object is, or the templates from which Kubernetes creates its claims.
func claimsOf(o *kube.Object, pod core.PodSpec) (claims []core.PersistentVolumeClaim) {
	switch kindOf(o) {
	case "PersistentVolumeClaim":
		claims = append(claims, as[core.PersistentVolumeClaim](o))
	case "StatefulSet.apps":
		claims = as[apps.StatefulSet](o).Spec.VolumeClaimTemplates
	}

	for _, v := range pod.Volumes {
		if v.Ephemeral != nil && v.Ephemeral.VolumeClaimTemplate != nil {
			template := v.Ephemeral.VolumeClaimTemplate
			claims = append(claims, core.PersistentVolumeClaim{ObjectMeta: template.ObjectMeta, Spec: template.Spec})
		}
	}
	return claims
}
