using System.Collections.Concurrent;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http.Joining;
using Mesh.Joining;
using Mesh.Runner.Experts;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Mesh.Bench.Size.Players;

/// <summary>A process that plays many machines. Each runs the code of <c>mesh join</c>, with its own keys, folder, lease and connections, around a scripted expert.</summary>
internal sealed class Player(string folder, ILoggerFactory loggers)
{
    public const string Verb = "player";
    private const int JoinsAtOnce = 8;
    private static readonly string[] Settings = ["--hostBuilder:reloadConfigOnChange=false", "--Mesh:Gpu=off"];
    private readonly SharedKestrel _kestrel = new();
    private readonly ConcurrentDictionary<string, (Cable Cable, ScriptedExpert Expert)> _machines = [];
    private ConcurrentDictionary<(ulong Prompt, string Machine), bool> _read = [];
    private volatile string? _fault;

    /// <summary>Answers each line of standard input with one line. It ends with its input, so it never outlives the benchmark.</summary>
    public static async Task<int> RunAsync(string folder)
    {
        var reports = Console.Out;
        Console.SetOut(Console.Error);
        using var loggers = LoggerFactory.Create(logging => logging.SetMinimumLevel(LogLevel.Error).AddFilter("Microsoft", LogLevel.Critical).AddSimpleConsole());
        var player = new Player(folder, loggers);
        while (Console.ReadLine() is { } line)
            await reports.WriteLineAsync(JsonSerializer.Serialize(await player.ObeyAsync(JsonSerializer.Deserialize<Order>(line)!)));
        return 0;
    }

    private async Task<Report> ObeyAsync(Order order)
    {
        await Parallel.ForEachAsync(order.Join, new ParallelOptions { MaxDegreeOfParallelism = JoinsAtOnce }, (part, _) => new(JoinAsync(part, order.Card!)));
        if (order.Cut?.ToHashSet() is { } cut)
            foreach (var (name, machine) in _machines)
                machine.Cable.IsCut = cut.Contains(name);
        var readers = Interlocked.Exchange(ref _read, []).Keys.CountBy(read => read.Prompt).ToDictionary();
        return new(_fault, _machines.ToDictionary(m => m.Key, m => new MachineUse(m.Value.Cable.Bytes, m.Value.Expert.Steps)), readers);
    }

    /// <summary>Completes when the mesh has let the machine in, or the machine has ended.</summary>
    private async Task JoinAsync(Part part, ModelCard card)
    {
        // The file is only hashed, which tells replicas from other models.
        var model = Path.Combine(Directory.CreateDirectory(Path.Combine(folder, part.Name)).FullName, "scripted.gguf");
        await File.WriteAllTextAsync(model, part.Model);
        var expert = new ScriptedExpert(card, TimeSpan.FromMilliseconds(part.StepMilliseconds), prompt => _read[(prompt, part.Name)] = true);
        var (cable, admitted) = (new Cable(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        _machines[part.Name] = (cable, expert);
        var options = new JoinOptions(Path.Combine(folder, part.Name, "joined"), model, folder, JoinToken.Parse(part.Token), Settings)
        {
            Hooks = new() { Configure = Configure, Connect = cable.ConnectAsync, Poll = TimeSpan.FromMinutes(1), OpensDoor = false },
        };
        await Task.WhenAny(admitted.Task, PlayAsync(part.Name, options));

        void Configure(WebApplicationBuilder builder)
        {
            builder.Logging.ClearProviders();
            builder.Services.AddSingleton(loggers).AddSingleton<IExpertLoader>(expert).AddSingleton(services => _kestrel.ServerOf(services, admitted.SetResult));
        }
    }

    private async Task PlayAsync(string name, JoinOptions options)
    {
        var said = "";
        try
        {
            await JoinedWorker.RunAsync(options, line => said = line, CancellationToken.None);
            _fault ??= $"The machine '{name}' has ended. It said: {said}";
        }
        catch (Exception fault)
        {
            _fault ??= $"The machine '{name}' failed. It said: {said} {fault}";
        }
    }
}
