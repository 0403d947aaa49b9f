// What every app of this layer is told about its surroundings.
@export()
type Site = {
  location: string
  environmentId: string
  identityId: string
  vaultUrl: string
  registry: string
  tag: string
  settings: array
}

@export()
func image(site Site, name string) string => '${site.registry}/${name}:${site.tag}'

@export()
func identity(site Site) object => { type: 'UserAssigned', userAssignedIdentities: { '${site.identityId}': {} } }

@export()
@description('The platform pulls images and reads secrets with the identity. A container cannot use it, so it sees only its own secrets.')
func access(site Site) object => {
  registries: [{ server: site.registry, identity: site.identityId }]
  identitySettings: [{ identity: site.identityId, lifecycle: 'None' }]
}

@export()
func inVault(site Site, name string) object => { keyVaultUrl: '${site.vaultUrl}secrets/${name}', identity: site.identityId }

@export()
func fromVault(site Site, names string[]) array => map(names, name => { name: name, ...inVault(site, name) })

@export()
var genesisFile = { secretRef: 'genesis', path: 'genesis.json' }

@export()
@description('The command of an app that must never run twice.')
func oneAtATime(program string) string[] => ['sh', '-c', loadTextContent('one-at-a-time.sh'), 'sh', '/data/replicas', '/replica', 'dotnet', program]
