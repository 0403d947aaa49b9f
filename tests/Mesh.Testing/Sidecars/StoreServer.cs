using System.Diagnostics;
using System.Net.Sockets;

namespace Mesh.Testing.Sidecars;

/// <summary>A server that keeps state for a sidecar, in a folder of its own, with the components that ship for it. It is gone after <see cref="DisposeAsync"/>.</summary>
public sealed class StoreServer : IAsyncDisposable
{
    public const string Redis = "redis", Postgres = "postgres";
    private const string PostgresFolder = "/usr/lib/postgresql";
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-store-").FullName;
    private readonly int _port = Ports.Free(1)[0];
    private readonly string _set;
    private ChildProcess? _server;

    private StoreServer(string set) => _set = set;

    /// <summary>On loopback.</summary>
    public int Port => _port;

    /// <summary>Of PostgreSQL, for <c>Mesh__Database</c>.</summary>
    public string ConnectionString => $"Host=127.0.0.1;Port={_port};Username=postgres;Database=postgres";

    /// <summary>A folder of component files that name this server.</summary>
    public string Components => Path.Combine(_folder, "components");

    /// <summary>For the sidecar's environment: what the components name.</summary>
    public IReadOnlyDictionary<string, string> Secrets => _set == Redis
        ? new Dictionary<string, string> { ["REDIS_PASSWORD"] = "" }
        : new Dictionary<string, string> { ["POSTGRES_CONNECTION"] = $"host=127.0.0.1 port={_port} user=postgres dbname=postgres sslmode=disable" };

    /// <summary>Why a server of this set of <c>components/</c> cannot run here; null: it can.</summary>
    public static string? MissingFor(string set) => set == Redis
        ? File.Exists("/usr/bin/redis-server") ? null : "There is no redis-server (Debian's package redis-server)."
        : Directory.Exists(PostgresFolder) ? null : "There is no PostgreSQL (Debian's package postgresql).";

    public static async Task<StoreServer> StartAsync(string set)
    {
        var server = new StoreServer(set);
        server.WriteComponents();
        server._server = set == Redis ? server.StartRedis() : await server.StartPostgresAsync();
        await Eventually.HoldsAsync(server.IsOpenAsync, $"{set} takes connections");
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private void WriteComponents()
    {
        Directory.CreateDirectory(Components);
        var shipped = Path.Combine(Checkout.Root, "components");
        foreach (var file in (string[])[Path.Combine(shipped, _set, "statestore.yaml"), Path.Combine(shipped, _set, "secrets.yaml"), Path.Combine(shipped, "local", "pubsub.yaml")])
            File.WriteAllText(Path.Combine(Components, Path.GetFileName(file)), File.ReadAllText(file).Replace("127.0.0.1:6379", $"127.0.0.1:{_port}", StringComparison.Ordinal));
    }

    private ChildProcess StartRedis() => new("/usr/bin/redis-server", ["--port", $"{_port}", "--bind", "127.0.0.1", "--save", ""], _folder, [], comesBack: false);

    private async Task<ChildProcess> StartPostgresAsync()
    {
        var bin = Path.Combine(Directory.GetDirectories(PostgresFolder).Order(StringComparer.Ordinal).Last(), "bin");
        var data = Directory.CreateDirectory(Path.Combine(_folder, "data")).FullName;
        // It refuses to run as root.
        string[] user = Environment.UserName == "root" ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : [];
        if (user.Length > 0)
            await RunAsync("chown", "postgres", _folder, data);
        await RunAsync([.. user, Path.Combine(bin, "initdb"), "-D", data, "-A", "trust", "-U", "postgres", "--no-sync"]);
        string[] all = [.. user, Path.Combine(bin, "postgres"), "-D", data, "-p", $"{_port}", "-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories=", "-c", "fsync=off"];
        return new(all[0], all[1..], "/", [], comesBack: false);
    }

    private async Task<bool> IsOpenAsync()
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync("127.0.0.1", _port);
            return true;
        }
        catch (SocketException)
        {
            return false;   // not yet
        }
    }

    private static async Task RunAsync(params string[] command)
    {
        using var process = Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true, WorkingDirectory = "/" })!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"{string.Join(' ', command)}: {await output}{await error}");
    }
}
