using 'main.bicep'

// `azd down` reads this file too, also after a layer has failed. So every variable has a default.
param vaultName = readEnvironmentVariable('MESH_VAULT', '')
param identityName = readEnvironmentVariable('MESH_IDENTITY', '')
param gpu = readEnvironmentVariable('MESH_GPU', 'T4')
param postgresPassword = az.getSecret(
  readEnvironmentVariable('AZURE_SUBSCRIPTION_ID', ''), readEnvironmentVariable('AZURE_RESOURCE_GROUP', ''), vaultName, 'postgres-password')
