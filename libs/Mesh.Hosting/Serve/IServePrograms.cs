using Mesh.Platform.Network;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Serve;

/// <summary>One run of a program in the process of <c>mesh serve</c>.</summary>
/// <param name="Settings">They win over the environment. Names have <c>:</c> between their sections.</param>
/// <param name="WriteLine">Gets one line, and whether it belongs on standard error.</param>
public sealed record ProgramRun(IReadOnlyDictionary<string, string?> Settings, Action<string, bool> WriteLine, CancellationToken Stop);

/// <summary>The programs that <see cref="ServeHost"/> runs. A library cannot reference them, so the command hands them over.</summary>
/// <remarks>A run returns the program's exit code.</remarks>
public interface IServePrograms
{
    /// <param name="runnerPorts">Of the children that run models. Null: models run only on other machines.</param>
    /// <param name="network">Null: it serves only this computer.</param>
    Task<int> RunRouterAsync(int[]? runnerPorts, NetworkEndpoint? network, ProgramRun run);

    Task<int> RunWorkerAsync(ProgramRun run);

    Task<int> RunGovernanceAsync(ProgramRun run);

    Task<int> RunAgentAsync(ProgramRun run);

    Task<int> RunSidecarAsync(string[] arguments, ProgramRun run);

    /// <exception cref="FormatException">A later version wrote the folder.</exception>
    void CheckSidecarData(string folder);

    /// <exception cref="Contracts.Settings.SettingException">A receiver of notifications is wrong.</exception>
    void CheckReceivers(IConfiguration settings);

    /// <returns>The lines of its QR code.</returns>
    string[] DrawCode(string link);
}
