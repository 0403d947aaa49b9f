// The fleet `routers`. A replica keeps nothing, and takes its host's name.
import { ToolServers, headersOf, oidcSettings, probes, toolSettings } from '../common.bicep'
import { Site, access, fromVault, genesisFile, identity, image, inVault } from 'site.bicep'

param site Site
param oidc object
param oidcVaultName string
param toolServers ToolServers
param toolVaultNames object
param toolSearch string

resource app 'Microsoft.App/containerApps@2025-07-01' = {
  name: 'router'
  location: site.location
  identity: identity(site)
  properties: {
    environmentId: site.environmentId
    workloadProfileName: 'Consumption'
    configuration: {
      ...access(site)
      ingress: { external: true, targetPort: 8080, transport: 'http' }
      dapr: { enabled: true, appId: 'router', appPort: 8080, httpMaxRequestSize: 16 }
      secrets: [
        ...fromVault(site, ['genesis', 'fleet-routers', 'api-keys', 'app-token', 'database'])
        ...(empty(oidcVaultName) ? [] : [{ name: 'oidc-client-secret', ...inVault(site, oidcVaultName) }])
        ...map(headersOf(toolVaultNames), header => { name: header.secret, ...inVault(site, header.text) })
      ]
    }
    template: {
      // One always runs: it holds the requests that wait for a worker, and counts them.
      scale: { minReplicas: 1, maxReplicas: 3, rules: [{ name: 'requests', http: { metadata: { concurrentRequests: '100' } } }] }
      // A router finishes its answers for up to 5 minutes.
      terminationGracePeriodSeconds: 330
      volumes: [
        { name: 'data', storageType: 'EmptyDir' }
        {
          name: 'keys'
          storageType: 'Secret'
          secrets: [genesisFile, { secretRef: 'fleet-routers', path: 'routers.key' }, { secretRef: 'api-keys', path: 'api-keys' }]
        }
      ]
      containers: [{
        name: 'router'
        image: image(site, 'mesh-router')
        resources: { cpu: 1, memory: '2Gi' }
        // Not /health, which fails until there is a list of models: `azd up` would fail while the share is empty.
        probes: probes
        env: [
          ...site.settings
          { name: 'Mesh__Fleet__KeyFile', value: '/keys/routers.key' }
          // The gateways send the list of models, their tokenizers and the gate.
          { name: 'Mesh__Models', value: 'workers:' }
          { name: 'Mesh__ApiKeysFile', value: '/keys/api-keys' }
          { name: 'Mesh__Database', secretRef: 'database' }
          { name: 'Mesh__Apps__governance', value: 'http://governance' }
          { name: 'Mesh__Apps__selfprompt', value: 'http://selfprompt' }
          { name: 'Mesh__AppsToken', secretRef: 'app-token' }
          ...oidcSettings(oidc, !empty(oidcVaultName))
          ...toolSettings(toolServers, toolVaultNames, toolSearch)
        ]
        volumeMounts: [{ volumeName: 'data', mountPath: '/data' }, { volumeName: 'keys', mountPath: '/keys' }]
      }]
    }
  }
}
