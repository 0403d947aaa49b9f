// A service with workflows: one replica that holds all of Dapr, which speaks to nobody outside it. Others reach the service by its address.
import { Site, routerUrl } from 'common.bicep'

param site Site
param name 'governance' | 'selfprompt'
@secure()
@description('Among them are app-token, postgres, servicebus, and the one that files.own names.')
param secrets object
@description('Among them is `own`, the service\'s API key.')
param files object
param env array = []
@description('Settings after Mesh__Notify__, each with its place in a Key Vault.')
param notify object = {}

// Files without a secret, in the one kind of volume that takes text.
var components = {
  statestore: { value: loadTextContent('../../components/azure/statestore.yaml') }
  pubsub: { value: loadTextContent('../../components/azure/pubsub.yaml') }
  environment: { value: loadTextContent('../../components/azure/secrets.yaml') }
}
var settings = {
  governance: [
    { name: 'Mesh__Governance__Service__ApiKeyFile', value: '/keys/own' }
    { name: 'Mesh__Notify__PublicUrl', value: routerUrl(site.domain) }
  ]
  selfprompt: [{ name: 'Mesh__SelfPrompt__ApiKeyFile', value: '/keys/own' }, { name: 'Mesh__SelfPrompt__Router', value: routerUrl(site.domain) }]
}

func dapr(program string, version string, args string[]) object => {
  name: program
  image: 'daprio/${program}:${version}'
  resources: { cpu: json('0.25'), memory: '0.5Gi' }
  command: ['./${program}']
  args: [...args, '--enable-metrics=false']
}

module app 'app.bicep' = {
  params: {
    site: site
    name: name
    program: name
    resources: { cpu: json('0.5'), memory: '1Gi' }
    // Plain HTTP within the environment; the token says who asks.
    ingress: { external: false, targetPort: 8080, transport: 'http', allowInsecure: true }
    secrets: { ...secrets, ...components, ...toObject(items(notify), one => 'notify-${toLower(one.key)}', one => one.value) }
    files: files
    env: [
      ...env
      ...settings[name]
      ...map(items(notify), one => { name: 'Mesh__Notify__${one.key}', secretRef: 'notify-${toLower(one.key)}' })
      { name: 'APP_API_TOKEN', secretRef: 'app-token' }
      // The platform sets these only beside a sidecar of its own.
      { name: 'DAPR_HTTP_PORT', value: '3500' }
      { name: 'DAPR_GRPC_PORT', value: '50001' }
    ]
    sidecarVolumes: [
      { name: 'components', storageType: 'Secret', secrets: map(objectKeys(components), one => { secretRef: one, path: '${one}.yaml' }) }
      // Timers that are lost with a replica are set again by the service.
      { name: 'timers', storageType: 'EmptyDir' }
    ]
    sidecars: [
      {
        ...dapr('daprd', site.daprVersion, [
          '--app-id', name, '--app-port', '8080', '--max-body-size', '16Mi', '--resources-path', '/components'
          '--dapr-listen-addresses', '127.0.0.1', '--enable-app-health-check', '--app-health-check-path', '/alive'
          '--placement-host-address', '127.0.0.1:50005', '--scheduler-host-address', '127.0.0.1:50006'
        ])
        env: [
          { name: 'APP_API_TOKEN', secretRef: 'app-token' }
          { name: 'POSTGRES_CONNECTION', secretRef: 'postgres' }
          { name: 'SERVICEBUS_CONNECTION', secretRef: 'servicebus' }
        ]
        volumeMounts: [{ volumeName: 'components', mountPath: '/components' }]
      }
      dapr('placement', site.daprVersion, ['--port', '50005', '--listen-address', '127.0.0.1', '--healthz-port', '8082'])
      {
        ...dapr('scheduler', site.daprVersion, [
          '--port', '50006', '--listen-address', '127.0.0.1', '--override-broadcast-host-port', '127.0.0.1:50006', '--healthz-port', '8083'
          '--etcd-data-dir', '/timers/etcd'
        ])
        volumeMounts: [{ volumeName: 'timers', mountPath: '/timers' }]
      }
    ]
  }
}
