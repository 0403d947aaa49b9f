using Mesh.Hosting.Terminal;
using Mesh.Platform.Status;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Hosting.Tests.Terminal;

public sealed class MeshNewsTests
{
    private const string Up = "The mesh is up.";
    private readonly List<string> _lines = [];
    private readonly FakeTimeProvider _time = new();
    private readonly MeshNews _news;

    public MeshNewsTests() => _news = new(_lines.Add, isTerminal: false, _time);

    [Fact]
    public void The_start_waits_for_the_router_and_every_expert_but_those_of_other_machines()
    {
        Assert.False(_news.TryEndStart([]));
        Report("ready", new("a", "ready"), new("b", "downloading") { Percent = 60 }, new("far", "loading") { IsRemote = true });
        Assert.Equal(["b (downloading, 60 %)"], _news.Awaited);
        Assert.False(_news.TryEndStart([]));
        Report("ready", new StatusLine("b", "ready"));
        Assert.True(_news.TryEndStart(["address"]));
        Assert.Equal(["Loading 3 experts.", "  a: ready", "  b: downloading, 50 %", "  b: ready", Up, "address"], _lines);
    }

    [Fact]
    public void A_mesh_whose_only_model_waits_for_machines_starts_and_says_how_much_is_missing()
    {
        Report("waiting", new StatusLine("a", "waiting", "4 GB are missing."));
        Assert.True(_news.TryEndStart([]));
        Assert.Equal("  a: waiting for memory: 4 GB are missing.", _lines[1]);
        Assert.Contains("waiting for more memory", _lines[2]);
        Report("waiting", new StatusLine("a", "waiting", "1 GB is missing."));
        Report("ready", new StatusLine("a", "ready"));
        Assert.Equal(["Expert a is waiting for memory: 1 GB is missing.", "Expert a is ready.", Up], _lines[3..]);
    }

    [Fact]
    public void A_note_is_said_once_for_all_experts_that_have_it()
    {
        Report("ready", new("a", "loading") { Note = "No template." }, new("b", "loading") { Note = "No template." });
        Report("ready", new StatusLine("a", "ready") { Note = "No template." });
        Assert.Equal("Note on a, b: No template.", Assert.Single(_lines, line => line.Contains("template")));
    }

    [Fact]
    public void Hundreds_of_machines_that_come_and_go_are_summed_up()
    {
        StatusLine[] far = [.. Enumerable.Range(1, 300).Select(i => new StatusLine($"m{i}", "away", "Its machine is not connected.") { IsRemote = true })];
        Start("ready", [new("a", "ready"), .. far]);
        _news.SayChanges();
        _lines.Clear();
        foreach (var machine in far)
            Report("ready", machine with { State = "ready", Reason = null });
        _time.Advance(ExpertNews.SummaryInterval);
        _news.SayChanges();
        _time.Advance(ExpertNews.SummaryInterval);
        Report("ready", far[..100]);
        _time.Advance(ExpertNews.OutageGrace);
        _news.SayChanges();
        Assert.Equal(["Expert m1 is ready.", "Experts m2, m3, m4, m5 and 295 more are ready.", "Experts m1, m2, m3, m4 and 96 more are away."], _lines);
    }

    [Fact]
    public void A_phase_that_lacks_experts_for_a_while_is_said_once()
    {
        Start("ready", new StatusLine("a", "ready"));
        _lines.Clear();
        foreach (var shortage in (string?[])["It has 9.", "It has 8.", "It has 7.", null])
        {
            _news.Take(new(null, "ready") { Degraded = shortage });
            _time.Advance(ExpertNews.OutageGrace);
        }
        Assert.Equal(["The mesh is degraded. It has 8.", "The mesh is no longer degraded."], _lines);
    }

    [Fact]
    public void An_expert_that_failed_is_named_with_its_reason_and_counted()
    {
        Start("ready", new("a", "ready"), new("b", "refused", "The file is\ndamaged."));
        Assert.Contains("  b: failed: The file is damaged.", _lines);
        Assert.StartsWith("1 of 2 experts failed to load.", _lines[^2]);
        Assert.Equal(Up, _lines[^1]);
    }

    [Theory, InlineData("waiting", "refused", "Every expert failed"), InlineData("waiting", "removed", "no experts"), InlineData("halted", "unreachable", "is halted")]
    public void A_mesh_that_cannot_answer_says_why_and_is_up_only_when_it_can(string mesh, string expert, string why)
    {
        Start(mesh, new StatusLine("a", expert));
        Assert.Contains(why, _lines[^1]);
        Assert.DoesNotContain(Up, _lines);
        Report("ready", new StatusLine("a", "ready"));
        Assert.Equal(Up, _lines[^1]);
    }

    [Theory, InlineData("ready", 7), InlineData("refused", 11)]
    public void A_hundred_experts_take_few_lines(string state, int maxLines)
    {
        StatusLine[] experts = [.. Enumerable.Range(0, 100).Select(i => new StatusLine($"e{i}", "loading"))];
        Report("waiting", experts);
        foreach (var expert in experts)
            Report(state == "ready" ? "ready" : "waiting", expert with { State = state });
        Assert.True(_news.TryEndStart([]));
        Assert.InRange(_lines.Count, 3, maxLines);
    }

    [Fact]
    public void An_expert_that_is_loaded_on_demand_neither_delays_the_start_nor_counts_as_an_outage()
    {
        Start("ready", new("a", "ready"), new("b", "unloaded"));
        Assert.Equal(["1 of 2 experts will be loaded on demand. `mesh ps` shows what is loaded.", Up], _lines[^2..]);

        Report("ready", new StatusLine("a", "unloaded"));
        Report("ready", new StatusLine("a", "loading"));
        _time.Advance(TimeSpan.FromMinutes(1));
        _news.SayChanges();

        Assert.Equal(Up, _lines[^1]);
    }

    [Fact]
    public void An_outage_is_said_once_and_only_if_it_lasts()
    {
        Start("ready", new("a", "ready"), new("b", "ready"), new("c", "ready"));
        _lines.Clear();
        Report("waiting", new("a", "unreachable", "No worker."), new("b", "unreachable", "No worker."), new("c", "unreachable"));
        Report("ready", new StatusLine("c", "ready"));
        _time.Advance(ExpertNews.OutageGrace);
        _news.SayChanges();
        _news.SayChanges();
        Report("ready", new("a", "ready"), new("b", "ready"));
        Assert.Equal(["Experts a, b are unavailable: No worker.", "Experts a, b are ready."], _lines);
    }

    [Fact]
    public void Each_GPU_and_each_reason_for_fewer_layers_is_said_once()
    {
        var (gpu, why) = ("CUDA0 (RTX 4090)", "The GPU is full.");
        StatusLine Ready(string name) => new(name, "ready") { Gpu = gpu, DeviceReason = why };
        Start("ready", Ready("a"), Ready("b"), Ready("far") with { Gpu = "Vulkan0 (theirs)", IsRemote = true });
        Report("ready", Ready("a") with { Percent = 1 });
        Assert.Equal([$"The experts run on {gpu}.", $"Experts a, b run partly on the CPU. {why}", Up], _lines[^3..]);

        Report("ready", Ready("c") with { Gpu = "CUDA1 (T4)" });
        Assert.Equal([Up, "Expert c is ready.", "Expert c runs on CUDA1 (T4)."], _lines[^3..]);
    }

    [Fact]
    public void The_download_of_a_GPUs_libraries_is_shown_once_for_all_experts()
    {
        foreach (var percent in (int[])[3, 10, 60])
            Report("waiting", [.. "abc".Select(name => new StatusLine($"{name}", "downloading", "It fetches.") { Percent = percent, Libraries = "llama.cpp for CUDA" })]);
        Assert.Equal(["llama.cpp for CUDA (downloading, 60 %)"], _news.Awaited);
        Assert.Equal(["Loading 3 experts.", "  Downloading llama.cpp for CUDA, 0 %", "  Downloading llama.cpp for CUDA, 50 %"], _lines);
    }

    private void Start(string mesh, params StatusLine[] experts)
    {
        Report(mesh, experts);
        Assert.True(_news.TryEndStart([]));
    }

    private void Report(string mesh, params StatusLine[] experts)
    {
        foreach (var line in experts.Append(new(null, mesh)))
            _news.Take(StatusLine.Parse(line.ToString())!);
    }
}
