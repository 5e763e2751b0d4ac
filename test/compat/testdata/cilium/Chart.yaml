apiVersion: v2
name: cilium
version: 1.20.6
description: The least that simulated nodes take for Cilium. Earlier releases cannot ask the region for its stand-in.
