using 'main.bicep'

// `azd down` reads this file too, also after a layer has failed. So every variable has a default.
param vaultName = readEnvironmentVariable('MESH_VAULT', '')
param identityName = readEnvironmentVariable('MESH_IDENTITY', '')
param domain = readEnvironmentVariable('MESH_DOMAIN', '')
param registry = readEnvironmentVariable('MESH_REGISTRY', '')
param tag = readEnvironmentVariable('MESH_IMAGE_TAG', '')
param gpu = readEnvironmentVariable('MESH_GPU', 'T4')
param models = readEnvironmentVariable('MESH_EXPERTS', '/models')
param gateFile = readEnvironmentVariable('MESH_GATE', '')
param notify = readEnvironmentVariable('MESH_NOTIFY', '')
