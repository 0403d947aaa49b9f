# yaml-language-server: $schema=https://raw.githubusercontent.com/Azure/azure-dev/main/schemas/v1.0/azure.yaml.json
# The mesh on Azure, by `azd up` (docs/guides/azure.md). It has three layers, because an app cannot be created before its image is in the registry.
name: mesh
requiredVersions:
  azd: ">= 1.25.3"
infra:
  provider: bicep
  layers:
    # `mesh init --for azure --out deploy/azure/keys` writes this layer, which deploys deploy/azure/vault.bicep.
    - name: keys
      path: deploy/azure/keys
    - name: platform
      path: deploy/azure/platform
      dependsOn: [keys]
      hooks:
        postprovision:
          run: push-images.cs
          kind: dotnet
          interactive: true
    - name: apps
      path: deploy/azure/apps
      dependsOn: [platform]
# `azd provision` asks for the resource group once for all layers, and azd has no service of its own to package or deploy.
workflows:
  up:
    steps:
      - azd: provision
