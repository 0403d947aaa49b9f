using Mesh.Hosting.Starting;
using Mesh.Tool.Serve.Phones;
using Microsoft.Extensions.Configuration;

namespace Mesh.Tool.Services;

/// <summary>Checks a service's <c>--host</c> and <c>--cert</c> before it is installed. Later a mistake would show only in its log.</summary>
internal sealed class ServiceNetwork
{
    private readonly IConfiguration _configuration = new ConfigurationBuilder().AddInMemoryCollection().Build();
    private readonly TimeProvider _time;

    public ServiceNetwork(UpSettings settings, Terminal terminal)
    {
        _time = terminal.Clock;
        var variables = terminal.VariableNames().Select(name => (name, terminal.Variable(name) ?? ""));
        var arguments = StartArguments.Read(settings.Arguments).Select(setting => (setting.Name, setting.Value ?? ""));
        foreach (var (name, value) in variables.Concat(settings.Hidden).Concat(arguments))
            _configuration[name.Replace("__", ":")] = value;
    }

    public bool IsWanted => _configuration[StartArguments.Host] is { Length: > 0 };

    /// <param name="isPrinted">The definition may be for another computer, with other addresses and files.</param>
    /// <returns>Whether the service will write a sign-in link here.</returns>
    /// <exception cref="ToolException">It could not start.</exception>
    public async Task<bool> CheckAsync(bool isServe, bool isPrinted, CancellationToken cancellationToken)
    {
        try
        {
            if (!isServe)
                MeshStart.RefuseNetwork(_configuration);
            return !isPrinted && await NetworkSettings.ReadAsync(_configuration, _time, cancellationToken) is not null;
        }
        catch (StartException fault)
        {
            throw ToolException.Usage(fault.Message);
        }
    }
}
