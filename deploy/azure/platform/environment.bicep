// The environment `mesh`. The apps' logs go to Log Analytics, and their traces to Application Insights.
param location string
param subnetId string
param profiles array

resource logs 'Microsoft.OperationalInsights/workspaces@2023-09-01' = {
  name: 'mesh'
  location: location
  properties: { sku: { name: 'PerGB2018' }, retentionInDays: 30 }
}

resource insights 'Microsoft.Insights/components@2020-02-02' = {
  name: 'mesh'
  location: location
  kind: 'web'
  properties: { Application_Type: 'web', WorkspaceResourceId: logs.id }
}

// Only previews of this API have the OpenTelemetry agent. It sets OTEL_EXPORTER_OTLP_ENDPOINT in every app.
resource environment 'Microsoft.App/managedEnvironments@2025-10-02-preview' = {
  name: 'mesh'
  location: location
  properties: {
    vnetConfiguration: { infrastructureSubnetId: subnetId, internal: false }
    workloadProfiles: profiles
    appLogsConfiguration: {
      destination: 'log-analytics'
      logAnalyticsConfiguration: { customerId: logs.properties.customerId, sharedKey: logs.listKeys().primarySharedKey }
    }
    appInsightsConfiguration: { connectionString: insights.properties.ConnectionString }
    openTelemetryConfiguration: { tracesConfiguration: { destinations: ['appInsights'] } }
  }
}

output domain string = environment.properties.defaultDomain
