using System.CommandLine;
using Mesh.Platform.Network;
using Mesh.Tool;
using Mesh.Tool.Verbs;

MeshProxy.Install();
try
{
    return await MeshCommand.RunAsync(args, Terminal.System, new InvocationConfiguration { EnableDefaultExceptionHandler = false });
}
catch (Exception fault)
{
    return Faults.ReportUnexpected(Terminal.System.Error, fault);
}
