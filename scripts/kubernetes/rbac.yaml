# The elastic controller's service account, with permissions to advise in all namespaces. It may read
# jobs and pods, and write to the status of jobs, which scales nothing.
#
# For one namespace only, omit the ClusterRoleBinding and bind the role there:
#   kubectl create rolebinding karasu-elastic-advise --namespace training \
#     --clusterrole karasu-elastic-advise --serviceaccount karasu:karasu-elastic
apiVersion: v1
kind: Namespace
metadata:
  name: karasu
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: karasu-elastic
  namespace: karasu
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: karasu-elastic-advise
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [deployments, statefulsets]
    verbs: [list, watch]
  - apiGroups: [elastic.iml.github.io]
    resources: [elasticjobs]
    verbs: [get, list, watch]
  - apiGroups: [kubeflow.org]
    resources: [pytorchjobs, tfjobs]
    verbs: [get, list, watch]
  - apiGroups: [trainer.kubeflow.org]
    resources: [trainjobs]
    verbs: [list, watch]
  # Advice is written through the status subresource, which cannot scale a job.
  - apiGroups: [apps]
    resources: [deployments/status, statefulsets/status]
    verbs: [patch]
  - apiGroups: [elastic.iml.github.io]
    resources: [elasticjobs/status]
    verbs: [patch]
  - apiGroups: [kubeflow.org]
    resources: [pytorchjobs/status, tfjobs/status]
    verbs: [patch]
  # A TrainJob's advice is an Event, because Kubeflow's SDK takes any condition for a sign that the job is not running.
  - apiGroups: [""]
    resources: [events]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: karasu-elastic-advise
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: karasu-elastic-advise
subjects:
  - kind: ServiceAccount
    name: karasu-elastic
    namespace: karasu
