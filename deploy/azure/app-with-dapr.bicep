// A service with workflows: one replica that holds all of Dapr, which speaks to nobody outside it. Others reach the service by its address.
import { data, probes } from 'common.bicep'

param name string
param location string
param environmentId string
param image string
param identity object
param identitySettings array = []
param registries array
param daprVersion string
param env array
@description('Variables whose values are in a Key Vault.')
param vaultSettings array = []
@secure()
@description('By name, each with a value or its place in a Key Vault. Among them are app-token, postgres and servicebus.')
param secrets object
@description('The secrets that are files in /keys.')
param files array
@description('In place of the image\'s entrypoint. It may keep files in /replica for as long as the replica lives.')
param command string[] = []

var none = json('0.25')

resource app 'Microsoft.App/containerApps@2025-07-01' = {
  name: name
  location: location
  identity: identity
  properties: {
    environmentId: environmentId
    workloadProfileName: 'Consumption'
    configuration: {
      registries: registries
      identitySettings: identitySettings
      // Plain HTTP within the environment; the token says who asks.
      ingress: { external: false, targetPort: 8080, transport: 'http', allowInsecure: true }
      secrets: [
        ...map(items(secrets), one => { name: one.key, ...one.value })
        ...map(vaultSettings, one => { name: one.name, keyVaultUrl: one.url, identity: one.identity })
        // Files without a secret, in the one kind of volume that takes text.
        #disable-next-line use-secure-value-for-secure-inputs
        { name: 'statestore', value: loadTextContent('../../components/azure/statestore.yaml') }
        #disable-next-line use-secure-value-for-secure-inputs
        { name: 'pubsub', value: loadTextContent('../../components/azure/pubsub.yaml') }
        #disable-next-line use-secure-value-for-secure-inputs
        { name: 'environment', value: loadTextContent('../../components/azure/secrets.yaml') }
      ]
    }
    template: {
      scale: { minReplicas: 1, maxReplicas: 1 }
      volumes: [
        data
        { name: 'keys', storageType: 'Secret', secrets: files }
        ...(empty(command) ? [] : [{ name: 'replica', storageType: 'EmptyDir' }])
        {
          name: 'components'
          storageType: 'Secret'
          secrets: [
            { secretRef: 'statestore', path: 'statestore.yaml' }
            { secretRef: 'pubsub', path: 'pubsub.yaml' }
            { secretRef: 'environment', path: 'secrets.yaml' }
          ]
        }
        // Timers that are lost with a replica are set again by the service.
        { name: 'timers', storageType: 'EmptyDir' }
      ]
      containers: [
        {
          name: name
          image: image
          command: empty(command) ? null : command
          resources: { cpu: json('0.5'), memory: '1Gi' }
          probes: probes
          env: concat(env, map(vaultSettings, one => { name: one.variable, secretRef: one.name }), [
            { name: 'Mesh__Instance', value: name }
            { name: 'APP_API_TOKEN', secretRef: 'app-token' }
            // The platform sets these only beside a sidecar of its own.
            { name: 'DAPR_HTTP_PORT', value: '3500' }
            { name: 'DAPR_GRPC_PORT', value: '50001' }
          ])
          volumeMounts: [
            { volumeName: 'data', mountPath: '/data', subPath: name }
            { volumeName: 'keys', mountPath: '/keys' }
            ...(empty(command) ? [] : [{ volumeName: 'replica', mountPath: '/replica' }])
          ]
        }
        {
          name: 'daprd'
          image: 'daprio/daprd:${daprVersion}'
          resources: { cpu: none, memory: '0.5Gi' }
          command: ['./daprd']
          args: [
            '--app-id', name, '--app-port', '8080', '--max-body-size', '16Mi', '--resources-path', '/components', '--enable-metrics=false'
            '--dapr-listen-addresses', '127.0.0.1'
            '--placement-host-address', '127.0.0.1:50005', '--scheduler-host-address', '127.0.0.1:50006', '--enable-app-health-check', '--app-health-check-path', '/alive'
          ]
          env: [
            { name: 'APP_API_TOKEN', secretRef: 'app-token' }
            { name: 'POSTGRES_CONNECTION', secretRef: 'postgres' }
            { name: 'SERVICEBUS_CONNECTION', secretRef: 'servicebus' }
          ]
          volumeMounts: [{ volumeName: 'components', mountPath: '/components' }]
        }
        {
          name: 'placement'
          image: 'daprio/placement:${daprVersion}'
          resources: { cpu: none, memory: '0.5Gi' }
          command: ['./placement']
          args: ['--port', '50005', '--listen-address', '127.0.0.1', '--healthz-port', '8082', '--enable-metrics=false']
        }
        {
          name: 'scheduler'
          image: 'daprio/scheduler:${daprVersion}'
          resources: { cpu: none, memory: '0.5Gi' }
          command: ['./scheduler']
          args: [
            '--port', '50006', '--listen-address', '127.0.0.1', '--override-broadcast-host-port', '127.0.0.1:50006', '--healthz-port', '8083', '--enable-metrics=false'
            '--etcd-data-dir', '/timers/etcd'
          ]
          volumeMounts: [{ volumeName: 'timers', mountPath: '/timers' }]
        }
      ]
    }
  }
}
