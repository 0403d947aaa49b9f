using System.CommandLine;
using Mesh.Contracts.Settings;
using Mesh.Tool;

MeshProxy.Install();
return await MeshCommand.RunAsync(args, Terminal.System, new InvocationConfiguration());
