// The mesh on Azure Container Apps. Router and worker have the platform's Dapr; it has no workflows, so governance and agent bring a Dapr of their own.
import { ToolServers, data, hardware, headersOf, modelFiles, oidcSettings, probes, toolSettings } from 'common.bicep'

param location string = resourceGroup().location

@description('Where the images are, such as "example.azurecr.io/".')
param registry string
@description('The id of a user-assigned identity with the role AcrPull there. Empty: anybody may pull the images.')
param pullIdentity string = ''
param tag string = 'latest'
param daprVersion string = '1.16.19'

@description('The managed environment, with workload profiles. It has to be in a virtual network: TCP ingress needs that.')
param environmentName string = 'mesh'

@description('The storage account with the shares "models", GGUF files, and "data", what each process keeps.')
param storageAccount string

@description('GGUF files, folders or names of models to download.')
param models string = '/models'

@description('The trained gate, such as "/models/gate.json". Empty: none.')
param gateFile string = ''

@description('The GPU of the worker. The environment needs the workload profile "gpu-t4" (Consumption-GPU-NC8as-T4) or "gpu-a100" (Consumption-GPU-NC24-A100).')
@allowed(['none', 'T4', 'A100'])
param gpu string = 'none'

@secure()
@description('The file of API keys: mesh-router keys add NAME --file FILE.')
param apiKeys string
@secure()
param governanceApiKey string
@secure()
param agentApiKey string

@secure()
@description('A libpq string of a PostgreSQL database.')
param postgresConnection string
@secure()
@description('The connection string of a Service Bus namespace, with the right to manage it.')
param serviceBusConnection string

@secure()
@description('What governance and agent ask of their callers. Random, and the same in every deployment: a replica that runs keeps the old one.')
param appToken string

@description('Who is told of votes and halts. Each key is a setting after Mesh__Notify__, such as Slack. Its value is the URL of a Key Vault secret that notifyIdentity may read.')
param notify object = {}

@description('The id of a user-assigned identity that may read the secrets of notify. Only governance gets it.')
param notifyIdentity string = ''

@description('A company\'s sign-in. Each key is a setting after Mesh__Oidc__, such as Authority, but not ClientSecret.')
param oidc object = {}

@secure()
@description('The secret of the console\'s client, if it has one.')
param oidcClientSecret string = ''

param toolServers ToolServers = {}

@secure()
@description('The servers\' headers, such as {"tickets": {"X-Api-Key": "KEY"}}.')
param toolHeaders object = {}

@description('A SearXNG address, or SERVER/TOOL. Empty: no search.')
param toolSearch string = ''

resource environment 'Microsoft.App/managedEnvironments@2024-03-01' existing = { name: environmentName }

module stores 'stores.bicep' = {
  params: {
    environmentName: environmentName
    storageAccount: storageAccount
    appIds: ['router', 'expert-worker']
    postgresConnection: postgresConnection
    serviceBusConnection: serviceBusConnection
  }
}

var routerUrl = 'https://router.${environment.properties.defaultDomain}'
var settings = [
  { name: 'Mesh__GateFile', value: gateFile }
  { name: 'Mesh__OwnWorkers', value: 'true' }
  { name: 'Mesh__Governance__Enabled', value: 'true' }
  { name: 'Mesh__Governance__LeaseTime', value: '00:00:15' }
  { name: 'Mesh__Governance__NodeUrls', value: 'router=${routerUrl};worker-1=http://worker-1:8080;governance=http://governance' }
  { name: 'Mesh__Governance__Service__Probes', value: '40' }
  { name: 'Mesh__SelfPrompt__Enabled', value: 'true' }
]
var one = { minReplicas: 1, maxReplicas: 1 }
var identity = empty(pullIdentity) ? { type: 'None' } : { type: 'UserAssigned', userAssignedIdentities: { '${pullIdentity}': {} } }
var ofGovernance = filter(union([pullIdentity], [notifyIdentity]), id => !empty(id))
var governanceIdentity = empty(ofGovernance) ? identity : { type: 'UserAssigned', userAssignedIdentities: toObject(ofGovernance, id => id, id => {}) }
var registries = empty(pullIdentity) ? [] : [{ server: split(registry, '/')[0], identity: pullIdentity }]
var ofServices = {
  'app-token': { value: appToken }
  postgres: { value: postgresConnection }
  servicebus: { value: serviceBusConnection }
}

resource router 'Microsoft.App/containerApps@2024-03-01' = {
  name: 'router'
  location: location
  identity: identity
  dependsOn: [stores]
  properties: {
    environmentId: environment.id
    workloadProfileName: 'Consumption'
    configuration: {
      registries: registries
      ingress: { external: true, targetPort: 8080, transport: 'http' }
      dapr: { enabled: true, appId: 'router', appPort: 8080, httpMaxRequestSize: 16 }
      secrets: [
        { name: 'api-keys', value: apiKeys }
        { name: 'app-token', value: appToken }
        ...(empty(oidcClientSecret) ? [] : [{ name: 'oidc-client-secret', value: oidcClientSecret }])
        ...map(headersOf(toolHeaders), header => { name: header.secret, value: header.text })
      ]
    }
    template: {
      scale: one
      volumes: [data, { name: 'keys', storageType: 'Secret', secrets: [{ secretRef: 'api-keys', path: 'api-keys' }] }]
      containers: [{
        name: 'router'
        image: '${registry}mesh-router:${tag}'
        resources: { cpu: json('1.0'), memory: '2Gi' }
        probes: probes
        env: concat(settings, oidcSettings(oidc, !empty(oidcClientSecret)), toolSettings(toolServers, toolHeaders, toolSearch), [
          { name: 'Mesh__Instance', value: 'router' }
          // The worker sends the list of models, their tokenizers and the gate.
          { name: 'Mesh__Models', value: 'workers:' }
          { name: 'Mesh__ApiKeysFile', value: '/keys/api-keys' }
          { name: 'Mesh__Apps__governance', value: 'http://governance' }
          { name: 'Mesh__Apps__selfprompt', value: 'http://selfprompt' }
          { name: 'Mesh__AppsToken', secretRef: 'app-token' }
        ])
        volumeMounts: [
          { volumeName: 'data', mountPath: '/data', subPath: 'router' }
          { volumeName: 'keys', mountPath: '/keys' }
        ]
      }]
    }
  }
}

// One replica: streams go to the worker that has the expert, and only an app can be addressed. TCP, because HTTP ingress cuts long streams.
resource worker 'Microsoft.App/containerApps@2024-03-01' = {
  name: 'worker-1'
  location: location
  identity: identity
  dependsOn: [stores]
  properties: {
    environmentId: environment.id
    workloadProfileName: hardware[gpu].profile
    configuration: {
      registries: registries
      ingress: {
        external: true
        transport: 'tcp'
        targetPort: 8443
        exposedPort: 8443
        additionalPortMappings: [
          { external: false, targetPort: 8080, exposedPort: 8080 }
          { external: false, targetPort: 8081, exposedPort: 8081 }
        ]
      }
      dapr: { enabled: true, appId: 'expert-worker', appPort: 8080, httpMaxRequestSize: 16 }
      secrets: [{ name: 'app-token', value: appToken }]
    }
    template: {
      scale: one
      volumes: [data, modelFiles]
      containers: [{
        name: 'worker'
        image: '${registry}mesh-worker${hardware[gpu].imageSuffix}:${tag}'
        resources: hardware[gpu].resources
        probes: probes
        env: concat(settings, [
          { name: 'Mesh__Instance', value: 'worker-1' }
          { name: 'Mesh__Models', value: models }
          { name: 'HF_HOME', value: '/models/hub' }
          { name: 'Mesh__StreamHost', value: 'worker-1' }
          // It is used for every token, so not on a share.
          { name: 'Mesh__Inference__CoresFile', value: '/tmp/cores' }
          { name: 'Mesh__Gateway__Address', value: '0.0.0.0' }
          { name: 'Mesh__Gateway__Host', value: 'worker-1.${environment.properties.defaultDomain}' }
          { name: 'Mesh__Gateway__Port', value: '8443' }
          { name: 'Mesh__Apps__governance', value: 'http://governance' }
          { name: 'Mesh__AppsToken', secretRef: 'app-token' }
        ])
        volumeMounts: [{ volumeName: 'data', mountPath: '/data', subPath: 'worker-1' }, { volumeName: 'models', mountPath: '/models' }]
      }]
    }
  }
}

module governance 'app-with-dapr.bicep' = {
  params: {
    name: 'governance'
    location: location
    environmentId: environment.id
    image: '${registry}mesh-governance:${tag}'
    identity: governanceIdentity
    registries: registries
    daprVersion: daprVersion
    env: concat(settings, [{ name: 'Mesh__Governance__Service__ApiKeyFile', value: '/keys/own' }, { name: 'Mesh__Notify__PublicUrl', value: routerUrl }])
    vaultSettings: map(items(notify), one => { variable: 'Mesh__Notify__${one.key}', name: 'notify-${toLower(one.key)}', url: one.value, identity: notifyIdentity })
    secrets: { ...ofServices, own: { value: governanceApiKey } }
    files: [{ secretRef: 'own', path: 'own' }]
  }
  dependsOn: [stores]
}

module selfprompt 'app-with-dapr.bicep' = {
  params: {
    name: 'selfprompt'
    location: location
    environmentId: environment.id
    image: '${registry}mesh-selfprompt:${tag}'
    identity: identity
    registries: registries
    daprVersion: daprVersion
    env: concat(settings, [{ name: 'Mesh__SelfPrompt__Router', value: routerUrl }, { name: 'Mesh__SelfPrompt__ApiKeyFile', value: '/keys/own' }])
    secrets: { ...ofServices, own: { value: agentApiKey } }
    files: [{ secretRef: 'own', path: 'own' }]
  }
  dependsOn: [stores]
}

output url string = routerUrl
