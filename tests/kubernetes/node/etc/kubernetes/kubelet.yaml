apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
volumePluginDir: /var/lib/kubelet/volume-plugins
clusterDNS: [10.244.0.1]
clusterDomain: cluster.local

# The kubelet changes no kernel setting, lowers no OOM score and raises no hard limit.
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: 4096

# The host's swap and free disk space must not stop the node, evict pods or delete images.
failSwapOn: false
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
