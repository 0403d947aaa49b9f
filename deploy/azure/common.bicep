// What main.bicep and the templates of `azd up` have in common.

// Private keys are refused that others than their owner may read. No "nobrl": a lock has to keep a second replica out of a node's folder.
@export()
var data = { name: 'data', storageType: 'AzureFile', storageName: 'data', mountOptions: 'uid=1654,gid=1654,dir_mode=0700,file_mode=0600' }

// Downloaded models are links.
@export()
var modelFiles = { name: 'models', storageType: 'AzureFile', storageName: 'models', mountOptions: 'uid=1654,gid=1654,mfsymlinks,nobrl' }

@export()
var probes = [
  { type: 'Startup', httpGet: { path: '/alive', port: 8080 }, periodSeconds: 12, failureThreshold: 10 }
  // Not /health: a halt has to come through to a node that is not ready, and there is no other replica.
  { type: 'Readiness', httpGet: { path: '/alive', port: 8080 }, timeoutSeconds: 5 }
  { type: 'Liveness', httpGet: { path: '/alive', port: 8080 }, timeoutSeconds: 5, failureThreshold: 6 }
]

// A replica on a GPU profile has one card, and at most these cores and this memory.
@export()
var hardware = {
  none: { profile: 'Consumption', type: 'Consumption', imageSuffix: '', resources: { cpu: 4, memory: '8Gi' } }
  T4: { profile: 'gpu-t4', type: 'Consumption-GPU-NC8as-T4', imageSuffix: '-gpu', resources: { cpu: 8, memory: '56Gi' } }
  A100: { profile: 'gpu-a100', type: 'Consumption-GPU-NC24-A100', imageSuffix: '-gpu', resources: { cpu: 24, memory: '220Gi' } }
}

@export()
@description('The router\'s variables for a company\'s sign-in. The client\'s secret is the app\'s secret oidc-client-secret.')
func oidcSettings(oidc object, hasSecret bool) array => concat(
  map(filter(items(oidc), one => !empty(one.value)), one => { name: 'Mesh__Oidc__${one.key}', value: one.value }),
  hasSecret ? [{ name: 'Mesh__Oidc__ClientSecret', secretRef: 'oidc-client-secret' }] : []
)

@export()
@description('MCP servers by name. The tools in `allow` run without a user\'s approval, and "*" means all.')
type ToolServers = { *: { url: string, allow: string[]? } }

@export()
@description('Takes texts by server and then by header. Gives each with its variable, and a name for the app\'s secret.')
func headersOf(headers object) array => flatten(map(items(headers), (server, i) => map(items(server.value), (header, j) => {
  variable: 'Mesh__Tools__Servers__${server.key}__Headers__${header.key}'
  secret: 'tool-header-${i}-${j}'
  text: header.value
})))

@export()
@description('The router\'s variables for MCP servers and search.')
func toolSettings(servers ToolServers, headers object, search string) array => [
  ...map(items(servers), one => { name: 'Mesh__Tools__Servers__${one.key}__Url', value: one.value.url })
  ...flatten(map(items(servers), one => map(one.value.?allow ?? [], (tool, i) => { name: 'Mesh__Tools__Servers__${one.key}__Allow__${i}', value: tool })))
  ...map(headersOf(headers), one => { name: one.variable, secretRef: one.secret })
  ...(empty(search) ? [] : [{ name: 'Mesh__Tools__Search', value: search }])
]
