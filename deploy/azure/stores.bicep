// Connects an environment to the shares "models" and "data", and its Dapr to PostgreSQL and Service Bus.
param environmentName string
param storageAccount string
@description('The apps that have the platform\'s Dapr.')
param appIds string[]
@secure()
param postgresConnection string
@secure()
param serviceBusConnection string

resource storage 'Microsoft.Storage/storageAccounts@2023-05-01' existing = { name: storageAccount }
resource environment 'Microsoft.App/managedEnvironments@2024-03-01' existing = { name: environmentName }

resource shares 'Microsoft.App/managedEnvironments/storages@2024-03-01' = [for share in ['models', 'data']: {
  parent: environment
  name: share
  properties: {
    azureFile: {
      accountName: storage.name
      accountKey: storage.listKeys().keys[0].value
      shareName: share
      accessMode: 'ReadWrite'
    }
  }
}]

resource statestore 'Microsoft.App/managedEnvironments/daprComponents@2024-03-01' = {
  parent: environment
  name: 'statestore'
  properties: {
    componentType: 'state.postgresql'
    version: 'v2'
    secrets: [{ name: 'connection', value: postgresConnection }]
    metadata: [
      { name: 'connectionString', secretRef: 'connection' }
      { name: 'tablePrefix', value: 'mesh_' }
      { name: 'actorStateStore', value: 'true' }
    ]
    scopes: appIds
  }
}

resource pubsub 'Microsoft.App/managedEnvironments/daprComponents@2024-03-01' = {
  parent: environment
  name: 'pubsub'
  properties: {
    componentType: 'pubsub.azure.servicebus.topics'
    version: 'v1'
    secrets: [{ name: 'connection', value: serviceBusConnection }]
    metadata: [
      { name: 'connectionString', secretRef: 'connection' }
      { name: 'consumerID', value: '{uuid}' }
      { name: 'autoDeleteOnIdleInSec', value: '3600' }
    ]
    scopes: appIds
  }
}
