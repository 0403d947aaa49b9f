using System.CommandLine;
using Mesh.Platform.Paths;
using Mesh.Tool.Answers;
using Mesh.Tool.Governance;
using Mesh.Tool.Learning;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Verbs;

/// <summary><c>mesh eval answers</c>: a running mesh beside its experts, on questions that a program can check.</summary>
internal static class AnswersVerb
{
    private const int MostAtOnce = 64, MostPasses = 32;

    public static Command Create(Terminal terminal)
    {
        var questions = new Option<string>("--questions")
        {
            Description = "JSONL of {\"domain\", \"question\", \"accept\"}; the default suits preset:smollm2.",
            DefaultValueFactory = _ => Bundled.Questions,
        };
        var experts = new Option<string?>("--experts") { Description = "Experts to ask alone, or 'none'. Default: those of `mesh`." };
        var baseName = new Option<string?>("--base") { Description = "Base expert. Default: base." };
        var passes = new Option<int?>("--passes") { Description = "Tries for base and best expert. Default: the mesh's passes." };
        var tokens = new Option<int>("--tokens") { Description = "Maximum tokens per answer.", DefaultValueFactory = _ => 224 };
        var atOnce = new Option<int>("--parallel") { Description = "Concurrent questions.", DefaultValueFactory = _ => 16 };
        Corpus.AtLeast(tokens, 1);
        var verb = new Verb(
            "answers", "Compare a running mesh's answers with its experts'.",
            "mesh eval answers\nmesh eval answers --questions mine.jsonl --experts base,unix --json") { questions, experts, baseName, passes, tokens, atOnce };
        var mesh = new MeshOptions(verb, terminal);
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            if (arguments.GetValue(atOnce) is < 1 or > MostAtOnce)
                throw ToolException.Usage($"--parallel must be 1 to {MostAtOnce}.");
            if (arguments.GetValue(passes) is < 1 or > MostPasses)
                throw ToolException.Usage($"--passes must be 1 to {MostPasses}.");
            var asked = Questions(arguments.GetValue(questions)!);
            Names.WarnOfCase(terminal, asked.Select(question => question.Domain));
            using var router = mesh.Open(arguments);
            router.Service = Problem.Router;
            var (alone, root) = await ExpertsAsync(router, arguments.GetValue(experts), arguments.GetValue(baseName), cancellationToken);
            var results = await terminal.Error.Progress().StartAsync(async progress =>
            {
                var contest = new Contest(asked, new Asker(router, arguments.GetValue(tokens)).AskAsync, arguments.GetValue(atOnce), progress);
                var start = terminal.Clock.GetTimestamp();
                var mixed = await contest.AloneAsync("mesh", cancellationToken);
                var took = terminal.Clock.GetElapsedTime(start);
                var (others, rivals) = await OthersAsync(contest, alone, root, arguments.GetValue(passes) ?? Contest.PassesOf(mixed.Replies), cancellationToken);
                return new Results(asked, mixed, others, rivals, took);
            });
            if (mesh.IsJson(arguments))
                terminal.Print(results.AsJson());
            else
                results.Show(terminal, arguments.GetValue(atOnce));
            return ExitCode.Ok;
        });
        return verb;
    }

    /// <returns>All that answered, and those of them that the mesh is compared with: the base and the best expert.</returns>
    private static async Task<(List<Contender>, List<Contender>)> OthersAsync(Contest contest, string[] experts, string? root, int passes, CancellationToken cancellationToken)
    {
        List<Contender> others = [], rivals = [];
        foreach (var expert in experts)
            others.Add(await contest.AloneAsync(expert, cancellationToken));
        foreach (var rival in others.Where(one => one.Name == root).Union(others.OrderByDescending(one => one.RightCount).Take(1)).ToArray())
        {
            var more = passes > 1 ? await contest.BestOfAsync(rival, passes, cancellationToken) : [];
            others.AddRange(more);
            rivals.AddRange([rival, .. more]);
        }
        return (others, rivals);
    }

    private static CheckedQuestion[] Questions(string path)
    {
        try
        {
            return CheckedQuestion.Load(GivenPath.Here.Resolve(path)) is { Length: > 0 } questions ? questions : throw ToolException.Usage($"'{path}' has no questions.");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException or ArgumentException)
        {
            throw ToolException.Usage($"--questions: {fault.Message}");
        }
    }

    private static async Task<(string[] Alone, string? Base)> ExpertsAsync(GovernanceClient router, string? named, string? root, CancellationToken cancellationToken)
    {
        var all = await router.ExpertsAsync(cancellationToken);
        var tokenizer = (await router.GetAsync("mesh/status", AnswerJson.Default.RouterStatusAnswer, cancellationToken)).TokenizerFingerprint;
        var pool = (all.FirstOrDefault(expert => expert.Pool is not null && expert.Model?.TokenizerFingerprint == tokenizer)
            ?? all.FirstOrDefault(expert => expert.CanWrite))?.Pool;
        if (all.FirstOrDefault(expert => expert.State == "loading" && (expert.Pool ?? pool) == pool) is { } loading)
            throw new ToolException(ExitCode.Refused, $"The expert {loading.Id} is still loading. Wait until `mesh experts` shows that it is ready.");
        var available = all.Where(expert => expert.CanWrite).ToArray();
        // Another family is compared only where it is named.
        var alone = named is null ? available.Where(expert => expert.Pool == pool).Select(expert => expert.Id)
            : named == "none" ? [] : named.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(IdOf);
        return root is null ? ([.. alone.Distinct()], "base") : ([.. alone.Union([IdOf(root)])], IdOf(root));

        string IdOf(string name) => available.FirstOrDefault(expert => expert.IsCalled(name))?.Id
            ?? throw ToolException.Usage($"No expert '{name}' is ready. Ready experts: {string.Join(", ", available.Select(expert => expert.Id))}.");
    }
}
