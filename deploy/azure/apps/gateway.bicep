// A witness that is a gateway. It lists, downloads and inspects models, and loads none.
import { data, modelFiles, probes } from '../common.bicep'
import { Site, access, fromVault, genesisFile, identity, image, oneAtATime } from 'site.bicep'

param site Site
param name string
param models string
@description('The public name at which machines join. Empty: only the fleet dials this gateway.')
param publicHost string = ''

resource app 'Microsoft.App/containerApps@2025-07-01' = {
  name: name
  location: site.location
  identity: identity(site)
  properties: {
    environmentId: site.environmentId
    workloadProfileName: 'Consumption'
    configuration: {
      ...access(site)
      // TCP, because HTTP ingress cuts long streams.
      ingress: {
        external: !empty(publicHost)
        transport: 'tcp'
        targetPort: 8443
        exposedPort: 8443
        additionalPortMappings: map([8080, 8081], port => { external: false, targetPort: port, exposedPort: port })
      }
      // An app id belongs to one app. Routers find actors by their type.
      // The health check moves the actors away from a replica that has made way for its successor.
      dapr: { enabled: true, appId: name, appPort: 8080, httpMaxRequestSize: 16, appHealth: { enabled: true, path: '/alive' } }
      secrets: fromVault(site, ['genesis', 'node-${name}', 'app-token'])
    }
    template: {
      scale: { minReplicas: 1, maxReplicas: 1 }
      volumes: [
        data
        modelFiles
        { name: 'keys', storageType: 'Secret', secrets: [genesisFile, { secretRef: 'node-${name}', path: 'node.key' }] }
        { name: 'replica', storageType: 'EmptyDir' }
      ]
      containers: [{
        name: 'worker'
        image: image(site, 'mesh-worker')
        command: oneAtATime('/app/Expert.Worker.dll')
        resources: { cpu: json('0.5'), memory: '1Gi' }
        probes: probes
        // No Mesh__Apps__router: the routers know only the token that the platform gave them, so this app calls them through Dapr.
        env: [
          ...site.settings
          ...(empty(publicHost) ? [] : [{ name: 'Mesh__Gateway__Host', value: publicHost }])
          { name: 'Mesh__Instance', value: name }
          { name: 'Mesh__Governance__NodeKeyFile', value: '/keys/node.key' }
          { name: 'Mesh__Models', value: models }
          { name: 'HF_HOME', value: '/models/hub' }
          { name: 'Mesh__StreamHost', value: name }
          { name: 'Mesh__Inference__CoresFile', value: '/tmp/cores' }
          { name: 'Mesh__Gateway__Address', value: '0.0.0.0' }
          { name: 'Mesh__Worker__OnlyFleets', value: 'true' }
          { name: 'Mesh__Apps__governance', value: 'http://governance' }
          { name: 'Mesh__AppsToken', secretRef: 'app-token' }
        ]
        volumeMounts: [
          { volumeName: 'data', mountPath: '/data', subPath: name }
          { volumeName: 'models', mountPath: '/models' }
          { volumeName: 'keys', mountPath: '/keys' }
          { volumeName: 'replica', mountPath: '/replica' }
        ]
      }]
    }
  }
}
