using System.Diagnostics;
using System.Text.RegularExpressions;
using Mesh.Platform.Processes;

namespace Mesh.Tool.Launching;

/// <summary>
/// From version 2 on, opencode is the client of one background server. A running one ignores our settings, and asks the user's usual
/// provider. One that we start would keep them for later runs. So the tool gets a private server.
/// </summary>
/// <param name="ask">Runs opencode with our settings, in a folder or else in ours. Returns its output, which is empty if it fails.</param>
internal sealed partial class OpenCodeServer(Func<string[], string?, Task<string>> ask)
{
    private const string Standalone = "--standalone";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private static readonly string[] Clients = ["api", "auth", "mini", "models", "reload", "run", "session", "stats"];
    private static readonly string[] Servers = ["acp", "serve"];

    /// <summary>They refuse <c>--standalone</c>, and ask no model.</summary>
    private static readonly string[] Others = ["debug", "mcp", "pair", "plugin", "service", "uninstall", "update", "upgrade"];

    private static readonly string[] OptionsWithValue = ["--completions", "--log-level", "--prompt", "--server", "--session", "-s"];

    public static OpenCodeServer Of(string[] program, ToolStart tool, TimeProvider time, CancellationToken cancellationToken) =>
        new(async (words, folder) =>
        {
            var start = new ProcessStartInfo(program[0], [.. program[1..], .. words]) { WorkingDirectory = folder };
            foreach (var (name, value) in tool.Variables)
                start.Environment[name] = value;
            // It takes its project from this variable.
            if (folder is not null)
                start.Environment["PWD"] = folder;
            try
            {
                var ran = await ChildRun.RunAsync(start, Timeout, time, cancellationToken);
                return ran.ExitCode is null ? throw new ToolException(ExitCode.TimedOut, $"`opencode {string.Join(' ', words)}` did not end.")
                    : ran.ExitCode == 0 ? ran.Output : "";
            }
            catch (IOException)
            {
                return ""; // the real start says why
            }
        });

    /// <exception cref="ToolException">Another provider would answer.</exception>
    public async Task<ToolStart> IsolateAsync(ToolStart start)
    {
        if (!await IsClientAsync())
            return start;
        string[] arguments = start.Arguments, options = [.. arguments.TakeWhile(word => word != "--")];
        var at = Enumerable.Range(0, options.Length)
            .FirstOrDefault(i => !options[i].StartsWith('-') && (i == 0 || !OptionsWithValue.Contains(options[i - 1])), -1);
        var word = at < 0 ? "" : options[at];
        if (Others.Contains(word))
            return start with { Variables = start.Variables.Where(variable => variable.Key != OpenCode.Variable).ToDictionary() };
        if (ToolOptions.Take(arguments, "--server").Value is not null)
            return start with { Warnings = ["With --server, that server's settings choose the provider. It may not be the mesh."] };
        var isCommand = Clients.Contains(word) || Servers.Contains(word);
        if (!isCommand || word is "run" or "mini" || Servers.Contains(word))
            start = start with { Warnings = await CheckProvidersAsync(!isCommand && Directory.Exists(word) ? Path.GetFullPath(word) : null) };
        // Before a subcommand, the option is accepted and has no effect.
        at = isCommand ? at + 1 : 0;
        return Servers.Contains(word) || options.Contains(Standalone) ? start
            : start with { Arguments = [.. arguments[..at], Standalone, .. arguments[at..]] };
    }

    /// <summary>Previews of any version are called 0.0.0, so their help decides.</summary>
    private async Task<bool> IsClientAsync() =>
        int.TryParse(MajorVersion.Match(await ask(["--version"], null)).Value, out var major) && major > 0 ? major >= 2
        : (await ask(["--help"], null)).Contains(Standalone, StringComparison.Ordinal);

    /// <summary>A list of providers in the user's files outranks ours. If it lacks the mesh, opencode silently takes another model.</summary>
    private async Task<string[]> CheckProvidersAsync(string? folder)
    {
        var providers = ProviderOfModel.Matches(await ask(["models", Standalone], folder)).Select(found => found.Value).ToHashSet();
        var (hasMesh, others) = (providers.Remove(CodingTool.Provider), string.Join(", ", providers));
        return providers.Count == 0 ? []
            : hasMesh ? [$"opencode's settings also allow {others}. A session that began there goes on there."]
            : throw new ToolException(ExitCode.Refused, $"opencode's settings do not allow the mesh, so it would send your code to {others}. "
                + $"Allow the provider \"{CodingTool.Provider}\" in the enabled_providers or policies of your opencode.json.");
    }

    [GeneratedRegex(@"[0-9]+(?=\.[0-9]+\.[0-9])")]
    private static partial Regex MajorVersion { get; }

    [GeneratedRegex(@"^[\w.-]+(?=/)", RegexOptions.Multiline)]
    private static partial Regex ProviderOfModel { get; }
}
