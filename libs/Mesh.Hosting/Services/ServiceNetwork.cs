using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Starting;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Services;

/// <summary>Checks a service's <c>--host</c> and <c>--cert</c> before it is installed. Later a mistake would show only in its log.</summary>
public sealed class ServiceNetwork
{
    private readonly IConfiguration _configuration = new ConfigurationBuilder().AddInMemoryCollection().Build();
    private readonly TimeProvider _time;

    public ServiceNetwork(IEnumerable<(string, string)> variables, IReadOnlyList<string> arguments, TimeProvider time)
    {
        _time = time;
        foreach (var (name, value) in variables.Concat(StartArguments.Read(arguments).Select(setting => (setting.Name, setting.Value ?? ""))))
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
