// The fleet `gpu`. Its workers dial both gateways, so they need no ingress and no Dapr, and may scale to zero.
import { hardware, modelFiles, probes } from '../common.bicep'
import { Site, access, fromVault, genesisFile, identity, image } from 'site.bicep'

param site Site
param gpu string
param models string
@description('The public address: the platform\'s scaler may not reach an internal one.')
param routerUrl string

resource app 'Microsoft.App/containerApps@2025-07-01' = {
  name: 'gpu'
  location: site.location
  identity: identity(site)
  properties: {
    environmentId: site.environmentId
    workloadProfileName: hardware[gpu].profile
    configuration: {
      ...access(site)
      secrets: fromVault(site, ['genesis', 'fleet-gpu', 'app-token', 'api-key-scaler'])
    }
    template: {
      scale: {
        minReplicas: 0
        maxReplicas: 3
        // The first request waits this long before a worker is started.
        pollingInterval: 5
        cooldownPeriod: 300
        rules: [{
          name: 'demand'
          custom: {
            type: 'metrics-api'
            metadata: {
              url: '${routerUrl}/mesh/demand'
              valueLocation: 'fleets.gpu.peak'
              // Half of a worker's 16 slots, so that the next one starts before requests wait.
              targetValue: '8'
              activationTargetValue: '0'
              authMode: 'bearer'
            }
            auth: [{ triggerParameter: 'token', secretRef: 'api-key-scaler' }]
          }
        }]
      }
      // The last worker finishes its answers, for up to 5 minutes.
      terminationGracePeriodSeconds: 330
      volumes: [
        { name: 'data', storageType: 'EmptyDir' }
        modelFiles
        { name: 'keys', storageType: 'Secret', secrets: [genesisFile, { secretRef: 'fleet-gpu', path: 'gpu.key' }] }
      ]
      containers: [{
        name: 'worker'
        image: image(site, 'mesh-worker${hardware[gpu].imageSuffix}')
        resources: hardware[gpu].resources
        probes: probes
        env: [
          ...site.settings
          { name: 'Mesh__Fleet__KeyFile', value: '/keys/gpu.key' }
          { name: 'Mesh__Fleet__Gateways', value: 'worker-1:8443;worker-2:8443' }
          { name: 'Mesh__Models', value: models }
          { name: 'HF_HOME', value: '/models/hub' }
          { name: 'Mesh__Apps__governance', value: 'http://governance' }
          { name: 'APP_API_TOKEN', secretRef: 'app-token' }
        ]
        volumeMounts: [
          { volumeName: 'data', mountPath: '/data' }
          { volumeName: 'models', mountPath: '/models' }
          { volumeName: 'keys', mountPath: '/keys' }
        ]
      }]
    }
  }
}
