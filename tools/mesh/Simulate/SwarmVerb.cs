using System.CommandLine;
using Mesh.Simulation.Pictures;
using Mesh.Swarm;
using Mesh.Swarm.Growth;

namespace Mesh.Tool.Simulate;

/// <summary><c>mesh simulate swarm</c>: what a swarm costs as it grows, as figures and as a picture.</summary>
internal static class SwarmVerb
{
    private const int WarmUps = 4;

    private static readonly int[] Sizes = [10, 100, 1_000, 10_000, 100_000];

    public static Verb Create(Terminal terminal)
    {
        var agents = new Option<int>("--learners", "--agents") { Description = "Largest swarm: a power of ten.", DefaultValueFactory = _ => Sizes[^1] };
        var questions = new Option<int>("--questions") { Description = "Questions per size, 1 to 100.", DefaultValueFactory = _ => 64 };
        var life = new Option<int>("--life") { Description = "Questions for the growing swarm.", DefaultValueFactory = _ => 6000 };
        var svg = new Option<string?>("--svg") { Description = "Draw charts to this file." };
        var command = new Verb("swarm", "Measure a swarm's cost and growth.", "mesh simulate swarm --svg growth.svg")
            { agents, questions, life, svg };
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var (most, asked, lived, file) = (arguments.GetValue(agents), arguments.GetValue(questions), arguments.GetValue(life), arguments.GetValue(svg));
            if (!Sizes.Contains(most))
                throw ToolException.Usage($"--learners must be one of {string.Join(", ", Sizes)}, not {most}.");
            if (asked is < 1 or > 100)
                throw ToolException.Usage($"--questions must be 1 to 100, not {asked}.");
            if (lived is < 1 or > 100_000)
                throw ToolException.Usage($"--life must be 1 to 100000, not {lived}.");
            if (file is not null && (file.Length == 0 || Directory.Exists(file) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(file)))))
                throw ToolException.Usage($"--svg must name a file in a folder that exists, not '{file}'.");

            terminal.Say($"Growing a swarm over {lived:N0} questions.");
            var run = await LifeRun.LiveAsync(new SwarmOptions { MaxLearners = 64 }, lived, ThreadClock.Read, cancellationToken);
            // These runs do not count: the runtime optimises code only after it has run for a while.
            for (var i = 0; i < WarmUps; i++)
                await CostRun.MeasureAsync(Sizes[0], asked, ThreadClock.Read, cancellationToken);
            var costs = new List<SwarmCosts>();
            foreach (var size in Sizes.Where(size => size <= most))
            {
                terminal.Say($"{size:N0} agents");
                // The agents of the last size are gone before those of the next are made.
                GC.Collect();
                costs.Add(await CostRun.MeasureAsync(size, asked, ThreadClock.Read, cancellationToken));
            }
            SwarmTables.Write(terminal, costs, run);
            if (file is not null)
                ChartPicture.Of("Costs of a swarm by the number of its learners, and its growth by division", Charts(costs, run)).Save(file);
            return ExitCode.Ok;
        });
        return command;
    }

    private static Chart[] Charts(IReadOnlyList<SwarmCosts> costs, LifeRun run)
    {
        var (agents, questions) = (new Axis("learners (log scale)", IsLogarithmic: true), new Axis("questions, each with a rating"));
        return
        [
            new("CPU time of a question and a training example", agents, new("milliseconds"),
                [Cost("question", c => c.Question.Time.TotalMilliseconds), Cost("example", c => c.Lesson.Time.TotalMilliseconds)]),
            new("Bytes of a question and a training example", agents, new("kilobytes"),
                [Cost("question, sent", c => c.Question.BytesSent / 1e3), Cost("example, written", c => c.Lesson.BytesWritten / 1e3),
                    Cost("broker's part", c => c.Report.BytesWritten / 1e3)]),
            new("The total is linear", agents, new("megabytes stored (log scale)", IsLogarithmic: true),
                [Cost("whole swarm", c => c.StoredBytes / 1e6), Cost("broker, read at a restart", c => c.BrokerBytes / 1e6)]),
            new("A changed vote calls every learner", agents, new("calls (log scale)", IsLogarithmic: true),
                [Cost("question", c => c.Question.Calls), Cost("example", c => c.Lesson.Calls), Cost("changed vote", c => c.ChangedVote.Calls)]),
            new($"Growth to the bound of {run.Options.MaxLearners}, then turnover", questions, new("learners"),
                [Life("living", p => p.Census.Living), Life("born so far", p => p.Census.Births), Life("died so far", p => p.Census.Displaced + p.Census.Disused)]),
            new("Generations", questions, new("generation (founders are 0)"), [Life("highest so far", p => p.Census.Generation)]),
        ];

        Series Cost(string name, Func<SwarmCosts, double> value) => new(name, [.. costs.Select(c => ((double)c.Agents, value(c)))]);

        Series Life(string name, Func<LifePoint, double> value) => new(name, [.. run.Points.Select(p => ((double)p.Questions, value(p)))]);
    }
}
