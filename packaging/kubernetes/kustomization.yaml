# kubectl apply -k packaging/kubernetes -n NAMESPACE; create the secret
# first, as docs/operate/kubernetes.md describes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - serviceaccount.yaml
  - configmap.yaml
  - services.yaml
  - networkpolicy.yaml
  - poddisruptionbudget.yaml
  - statefulset.yaml
images:
  - name: jeton
    newName: jeton
    newTag: dev
