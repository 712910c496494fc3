apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: imagesignaturepolicies.skerry.io
spec:
  group: skerry.io
  scope: Cluster
  names: {kind: ImageSignaturePolicy, listKind: ImageSignaturePolicyList, plural: imagesignaturepolicies, singular: imagesignaturepolicy}
  versions:
  - name: v1
    served: true
    storage: true
    additionalPrinterColumns:
    - {name: Images, type: string, jsonPath: .spec.images}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        description: Nodes start a container from these images only if one of these keys has signed the image with cosign.
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [images, publicKeys]
            properties:
              images:
                description: "Each entry is *, *.DOMAIN, a registry, or a registry with a path, such as registry.example.com/shop."
                type: array
                items: {type: string, maxLength: 512}
              exclude:
                description: The policy does not apply to these images. Entries have the same form as those of images.
                type: array
                items: {type: string, maxLength: 512}
              publicKeys:
                description: Each entry is a PEM file, such as cosign.pub, with ECDSA, RSA or Ed25519 keys.
                type: array
                items: {type: string}
