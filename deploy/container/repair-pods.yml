# One repair pod per claim of the StatefulSet `malachi`. See docs/containers.md.
# Set the image, and copy any tolerations and image pull secrets from the StatefulSet.
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: Pod
    metadata:
      name: malachi-repair-0
      # These labels must not match the selectors of the StatefulSet or its Services.
      labels: &labels
        app.kubernetes.io/name: malachi-repair
    spec:
      <<: &pod
        restartPolicy: Never
        automountServiceAccountToken: false
        securityContext:
          runAsNonRoot: true
          runAsUser: 1000
          runAsGroup: 1000
          fsGroup: 1000
          # Do not change the group and mode of every file when the volume is mounted.
          fsGroupChangePolicy: OnRootMismatch
          seccompProfile: { type: RuntimeDefault }
        containers:
          - name: repair
            image: malachi-repair
            securityContext:
              readOnlyRootFilesystem: true
              allowPrivilegeEscalation: false
              capabilities: { drop: [ALL] }
            resources:
              requests: { cpu: 250m, memory: 512Mi }
            volumeMounts:
              - { name: data, mountPath: /app/data }
              - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: data-malachi-0 } }
        - { name: tmp, emptyDir: {} }
  - apiVersion: v1
    kind: Pod
    metadata:
      name: malachi-repair-1
      labels: *labels
    spec:
      <<: *pod
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: data-malachi-1 } }
        - { name: tmp, emptyDir: {} }
  - apiVersion: v1
    kind: Pod
    metadata:
      name: malachi-repair-2
      labels: *labels
    spec:
      <<: *pod
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: data-malachi-2 } }
        - { name: tmp, emptyDir: {} }
