// A worker that is a witness and a gateway. It has one replica: streams go to the worker that has the expert, and only an app can be addressed.
import { Site } from 'common.bicep'

param site Site
param name string
param appId string
param gpu string = 'none'
param resources object
param models string
@description('Whether machines join it from outside.')
param isPublic bool
@secure()
@description('Among them is app-token.')
param secrets object
param files object = {}
param env array = []

module app 'app.bicep' = {
  params: {
    site: site
    name: name
    program: 'worker'
    gpu: gpu
    resources: resources
    // TCP, because HTTP ingress cuts long streams.
    ingress: {
      external: isPublic
      transport: 'tcp'
      targetPort: 8443
      exposedPort: 8443
      additionalPortMappings: map([8080, 8081], port => { external: false, targetPort: port, exposedPort: port })
    }
    appId: appId
    secrets: secrets
    files: files
    // No Mesh__Apps__router: a router knows only the token that the platform gave it, so this app calls it through Dapr.
    env: [
      ...env
      { name: 'Mesh__Models', value: models }
      { name: 'Mesh__StreamHost', value: name }
      // It is used for every token, so not on a share.
      { name: 'Mesh__Inference__CoresFile', value: '/tmp/cores' }
      { name: 'Mesh__Gateway__Address', value: '0.0.0.0' }
      ...(isPublic ? [{ name: 'Mesh__Gateway__Host', value: '${name}.${site.domain}' }] : [])
      { name: 'Mesh__Apps__governance', value: 'http://governance' }
      { name: 'Mesh__AppsToken', secretRef: 'app-token' }
    ]
  }
}
