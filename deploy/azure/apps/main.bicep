// The third layer of `azd up`: three witnesses, the fleets `routers` and `gpu`, and the agent. It gets no secret, only their places in the vault.
// Each app waits for the one before, so that an update replaces one witness at a time.
import { ToolServers } from '../common.bicep'
import { access, genesisFile, identity, image, inVault, oneAtATime } from 'site.bicep'

param location string = resourceGroup().location
param vaultName string
param identityName string
@description('The environment\'s default domain.')
param domain string
param registry string
param tag string
param daprVersion string = '1.16.19'
@allowed(['none', 'T4', 'A100'])
param gpu string
@description('GGUF files, folders or names of models to download.')
param models string
@description('The trained gate, such as "/models/gate.json". Empty: none.')
param gateFile string
@description('Settings after Mesh__Notify__, such as "Slack,Teams". The vault has their values as notify-slack and notify-teams.')
param notify string = ''
@description('A company\'s sign-in. Each key is a setting after Mesh__Oidc__, such as Authority. Empty values are left out.')
param oidc object = {}
@description('The name under which the vault has the client\'s secret. Empty: it has none.')
param oidcVaultName string = ''
param toolServers ToolServers = {}
@description('The names under which the vault has the servers\' headers, such as {"tickets": {"X-Api-Key": "tickets-key"}}.')
param toolVaultNames object = {}
@description('A SearXNG address, or SERVER/TOOL. Empty: no search.')
param toolSearch string = ''

var routerUrl = 'https://router.${domain}'
var site = {
  location: location
  environmentId: resourceId('Microsoft.App/managedEnvironments', 'mesh')
  identityId: resourceId('Microsoft.ManagedIdentity/userAssignedIdentities', identityName)
  vaultUrl: 'https://${vaultName}${environment().suffixes.keyvaultDns}/'
  registry: registry
  tag: tag
  settings: [
    { name: 'Mesh__GateFile', value: gateFile }
    { name: 'Mesh__OwnWorkers', value: 'true' }
    { name: 'Mesh__Governance__Enabled', value: 'true' }
    { name: 'Mesh__Governance__Genesis', value: '/keys/genesis.json' }
    { name: 'Mesh__Governance__LeaseTime', value: '00:00:15' }
    {
      name: 'Mesh__Governance__NodeUrls'
      value: 'governance=http://governance;worker-1=http://worker-1:8080;worker-2=http://worker-2:8080;routers=${routerUrl}'
    }
    { name: 'Mesh__Governance__Service__Probes', value: '40' }
    { name: 'Mesh__SelfPrompt__Enabled', value: 'true' }
  ]
}
var notified = filter(map(split(notify, ','), name => trim(name)), name => !empty(name))
var ofServices = ['genesis', 'app-token', 'postgres', 'servicebus']

module governance '../app-with-dapr.bicep' = {
  params: {
    name: 'governance'
    location: location
    environmentId: site.environmentId
    image: image(site, 'mesh-governance')
    command: oneAtATime('/app/Governance.Workflows.dll')
    identity: identity(site)
    identitySettings: access(site).identitySettings
    registries: access(site).registries
    daprVersion: daprVersion
    env: [
      ...site.settings
      { name: 'Mesh__Governance__NodeKeyFile', value: '/keys/node.key' }
      { name: 'Mesh__Governance__Service__ApiKeyFile', value: '/keys/own' }
      { name: 'Mesh__Notify__PublicUrl', value: routerUrl }
    ]
    vaultSettings: map(notified, setting => {
      variable: 'Mesh__Notify__${setting}'
      name: 'notify-${toLower(setting)}'
      url: inVault(site, 'notify-${toLower(setting)}').keyVaultUrl
      identity: site.identityId
    })
    secrets: toObject([...ofServices, 'node-governance', 'log-key', 'api-key-governance'], name => name, name => inVault(site, name))
    files: [
      genesisFile
      { secretRef: 'node-governance', path: 'node.key' }
      { secretRef: 'log-key', path: 'log.key' }
      { secretRef: 'api-key-governance', path: 'own' }
    ]
  }
}

module worker1 'gateway.bicep' = {
  params: { site: site, name: 'worker-1', models: models, publicHost: 'worker-1.${domain}' }
  dependsOn: [governance]
}

module worker2 'gateway.bicep' = {
  params: { site: site, name: 'worker-2', models: models }
  dependsOn: [worker1]
}

module routers 'routers.bicep' = {
  params: { site: site, oidc: oidc, oidcVaultName: oidcVaultName, toolServers: toolServers, toolVaultNames: toolVaultNames, toolSearch: toolSearch }
  dependsOn: [worker2]
}

module workers 'gpu.bicep' = {
  params: { site: site, gpu: gpu, models: models, routerUrl: routerUrl }
  dependsOn: [routers]
}

module selfprompt '../app-with-dapr.bicep' = {
  params: {
    name: 'selfprompt'
    location: location
    environmentId: site.environmentId
    image: image(site, 'mesh-selfprompt')
    command: oneAtATime('/app/SelfPrompt.Agent.dll')
    identity: identity(site)
    identitySettings: access(site).identitySettings
    registries: access(site).registries
    daprVersion: daprVersion
    env: [
      ...site.settings
      { name: 'Mesh__SelfPrompt__Router', value: routerUrl }
      { name: 'Mesh__SelfPrompt__KeyFile', value: '/keys/agent.key' }
      { name: 'Mesh__SelfPrompt__ApiKeyFile', value: '/keys/own' }
    ]
    secrets: toObject([...ofServices, 'agent-key', 'api-key-selfprompt'], name => name, name => inVault(site, name))
    files: [genesisFile, { secretRef: 'agent-key', path: 'agent.key' }, { secretRef: 'api-key-selfprompt', path: 'own' }]
  }
  dependsOn: [routers]
}

output MESH_URL string = routerUrl
