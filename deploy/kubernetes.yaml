# Generated from deploy/helm/quorate by deploy/helm/generate.sh.
# A three-member cluster for any namespace. Clients connect to http://quorate:2379.
# Set both images to one that you have built from the Containerfile and pushed. Then:
#
#   kubectl apply -f deploy/kubernetes.yaml
---
# Users and roles do not protect the peer port, so only members may reach it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quorate
  labels:
    app.kubernetes.io/name: quorate
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: quorate
  ingress:
    - ports: [{port: metrics}]
    - ports: [{port: client}]
    - ports: [{port: client}, {port: peer}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
  labels:
    app.kubernetes.io/name: quorate
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
---
apiVersion: v1
kind: Service
metadata:
  name: quorate
  labels:
    app.kubernetes.io/name: quorate
spec:
  selector:
    app.kubernetes.io/name: quorate
  ports:
    - {name: client, port: 2379, targetPort: client}
---
apiVersion: v1
kind: Service
metadata:
  name: quorate-peers
  labels:
    app.kubernetes.io/name: quorate
spec:
  clusterIP: None
  # A member is not ready until it has reached the others, so their names must resolve before that.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: quorate
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
    - {name: metrics, port: 2381, targetPort: metrics}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
  labels:
    app.kubernetes.io/name: quorate
spec:
  serviceName: quorate-peers
  # Changing this number does not change the cluster's membership. See docs/operations/kubernetes.md.
  replicas: 3
  # Bootstrap needs all members. By default, Kubernetes would wait for the first to be ready before starting the second.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quorate
      annotations:
        kubectl.kubernetes.io/default-container: quorate
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The preStop hook counts toward this, so the member itself keeps the usual 30 seconds.
      terminationGracePeriodSeconds: 33
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: quorate
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
      containers:
        - name: quorate
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorate}
            - {name: scratch, mountPath: /mnt}
            - {name: scratch, mountPath: /tmp}
          image: quorate:0.3.0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          envFrom:
            - configMapRef: {name: quorate-maintenance, optional: true}
            - configMapRef: {name: quorate-replicas, optional: true}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: DOMAIN, value: "quorate-peers.$(POD_NAMESPACE).svc"}
            - {name: SCHEME, value: http}
            # The members to bootstrap or restore. Do not extend the list: further pods wait to be added.
            - name: MEMBERS
              value: "quorate-0=http://quorate-0.$(DOMAIN):2380,\
                quorate-1=http://quorate-1.$(DOMAIN):2380,\
                quorate-2=http://quorate-2.$(DOMAIN):2380"
            # Unlike the flag, this variable does not stop an image that lacks the setting.
            - {name: ETCD_RESTORE_WAITS_FOR_ALL, value: "true"}
          command:
            - sh
            - -c
            - |
              #!/bin/sh
              # Runs quorate with the given arguments, but never lets an empty volume bootstrap a second cluster.
              # Bootstrap itself waits for the initial members, so this waits only for the pods that were added after them.
              set -eu
              trap 'exit 1' TERM
              is_initial() {
                case ",$MEMBERS" in *",$1="*) return 0 ;; esac
                return 1
              }
              # Succeeds if a pod from number $1 on has data. Otherwise "unknown" names an added pod that did not respond, if any.
              find_data() {
                number=$1 unknown=
                while true; do
                  pod=${POD_NAME%-*}-$number
                  url=$SCHEME://$pod.$DOMAIN:2379
                  status=$(quorate status --cluster=false --json --user= --endpoints "$url" 2>&1) || true
                  case $status in
                    *'"nodeState":"unconfigured"'* | *'"nodeState":"first_start"'*) ;;
                    # Only a node with data requires a login.
                    *'"nodeState":'* | *'"code":"unauthenticated"'* | *'"code":"forbidden"'*) return 0 ;;
                    *)
                      # POD_COUNT is too low after kubectl scale, so further pods are queried too, but not waited for.
                      [ "$number" -lt "${POD_COUNT:-0}" ] || return 1
                      is_initial "$pod" || unknown=$pod error=$status
                      ;;
                  esac
                  number=$((number + 1))
                done
              }
              cluster_exists() {
                first=0
                while is_initial "${POD_NAME%-*}-$first"; do first=$((first + 1)); done
                until find_data "$first"; do
                  [ -n "$unknown" ] || return 1
                  echo "This volume is empty. Waiting for $unknown to report whether a cluster already exists: $error"
                  sleep 2
                  # An initial member with data ends the wait too.
                  first=0
                done
              }
              if [ ! -e /var/lib/quorate/data/identity ] && [ "${QUORATE_INITIAL_CLUSTER_STATE:-}" != existing ] &&
                is_initial "$POD_NAME" && cluster_exists; then
                echo "Not bootstrapping, because $pod has the data of a cluster."
                echo "See docs/operations/kubernetes.md#replacing-a-lost-volume."
                export QUORATE_INITIAL_CLUSTER_STATE=existing
              fi
              exec quorate "$@"
            - start.sh
          args:
            - serve
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/quorate/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD_NAME).$(DOMAIN):2379
            - --initial-advertise-peer-urls=http://$(POD_NAME).$(DOMAIN):2380
            - --initial-cluster=$(MEMBERS)
            - --initial-cluster-token=quorate-$(POD_NAMESPACE)
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # The probes use the metrics port, so they keep working when the client port requires certificates.
          # /livez does not need a quorum: restarting a member would not bring the others back.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          # The member keeps serving until kube-proxy has stopped sending it new connections.
          # The built-in sleep action would need Kubernetes 1.30.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "3"]
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 250m
              memory: 512Mi
      initContainers:
        # A pod that starts while the ConfigMap quorate-maintenance exists waits here, so that offline commands such
        # as a restore can use its volume.
        - name: maintenance
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorate}
            - {name: scratch, mountPath: /mnt}
            - {name: scratch, mountPath: /tmp}
          image: quorate:0.3.0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          envFrom:
            - configMapRef: {name: quorate-maintenance, optional: true}
            - configMapRef: {name: quorate-replicas, optional: true}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: DOMAIN, value: "quorate-peers.$(POD_NAMESPACE).svc"}
            - {name: SCHEME, value: http}
            # The members to bootstrap or restore. Do not extend the list: further pods wait to be added.
            - name: MEMBERS
              value: "quorate-0=http://quorate-0.$(DOMAIN):2380,\
                quorate-1=http://quorate-1.$(DOMAIN):2380,\
                quorate-2=http://quorate-2.$(DOMAIN):2380"
          command:
            - sh
            - -ec
            - |
              if [ -n "$MAINTENANCE" ]; then trap "exit 1" TERM; sleep infinity & wait; exit 1; fi
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 250m
              memory: 512Mi
      volumes:
        - {name: scratch, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
