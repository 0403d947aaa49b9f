using Mesh.Hub;

namespace Mesh.Tool;

/// <summary>The hub's faults as exit codes.</summary>
internal static class HubErrors
{
    public static async Task<int> ReportAsync(Func<Task<int>> work)
    {
        try
        {
            return await work();
        }
        catch (HubException fault)
        {
            throw new ToolException(CodeOf(fault.Fault), fault.Message);
        }
    }

    private static int CodeOf(HubFault fault) => fault switch
    {
        HubFault.Wrong => ExitCode.Usage,
        HubFault.Unreachable => ExitCode.Unreachable,
        HubFault.CutOff => ExitCode.TimedOut,
        HubFault.Corrupt => ExitCode.Unverified,
        _ => ExitCode.Refused,
    };
}
