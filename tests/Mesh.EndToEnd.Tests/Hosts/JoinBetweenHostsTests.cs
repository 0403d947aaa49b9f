using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using Mesh.Governance.Http.Joining;
using Mesh.Testing;
using Xunit.Abstractions;

namespace Mesh.EndToEnd.Tests.Hosts;

/// <summary>
/// A machine at somebody's home in the mesh, and what lies between them. Whoever waits for one that is gone waits as long as its gateway does, 5 s
/// (<c>TunnelLease</c>), and no longer than for any expert, ten heartbeats of a second (<c>StreamContract</c>); TCP alone would take a quarter of an hour.
/// </summary>
[Trait("Suite", "Full")]
public sealed class JoinBetweenHostsTests(NeighbourMesh mesh, ITestOutputHelper output) : IClassFixture<NeighbourMesh>, IDisposable
{
    private const int Stop = 19, Continue = 18;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-hosts-").FullName;
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [SkippableTheory, InlineData("near", 0, 0), InlineData("far", 50, 0.02)]
    public async Task It_answers_from_behind_NAT_without_an_open_port(string name, int milliseconds, double loss)
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var line = mesh.Home.Line;
        try
        {
            (line.Delay, line.Loss) = (TimeSpan.FromMilliseconds(milliseconds), loss);
            await using var machine = await JoinAsync(name);
            Assert.Equal("", await mesh.Home.OpenPortsAsync());
        }
        finally
        {
            (line.Delay, line.Loss) = (TimeSpan.Zero, 0);
        }
    }

    [SkippableFact]
    public async Task Its_cable_is_pulled_in_the_middle_of_an_answer_and_plugged_in_again()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await using var machine = await JoinAsync("cable", "--own");
        var (count, longest, last) = (0, TimeSpan.Zero, "");
        try
        {
            // The machine must be the only replica, so that it gets the session and no other one takes over.
            await mesh.SetWorkersReplicaAsync(online: false);
            // So slow that the answer is not over before the cable is out: everybody is awaited for every token.
            mesh.Home.Line.Delay = TimeSpan.FromMilliseconds(20);
            var before = Stopwatch.GetTimestamp();
            await foreach (var line in mesh.Router.StreamAsync(Long))
            {
                (longest, before) = (TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(before).Ticks)), Stopwatch.GetTimestamp());
                _ = RouterClient.Delta(last = line);   // no error
                if (++count != 4)
                    continue;
                Assert.Contains("\"cable\"", line, StringComparison.Ordinal);
                await mesh.Home.PlugAsync(false);
                Say("The cable is out.");
            }
            Say($"The answer is whole: {count} chunks, the longest pause was {longest.TotalSeconds:0.0} s.");
            Assert.Equal("[DONE]", last);
            Assert.True(count > 6, $"{count} chunks");
            // Nobody else answers for it, and it is said so.
            Assert.Null(await mesh.TryAskAsync("cable"));
            Say("Asked alone, it is refused.");
        }
        finally
        {
            mesh.Home.Line.Delay = TimeSpan.Zero;
            await mesh.Home.PlugAsync(true);
            await mesh.SetWorkersReplicaAsync(online: true);
        }
        Say("The cable is in.");
        await mesh.AnswersAsync("cable", machine);
        Say("It answers again.");
    }

    [SkippableFact]
    public async Task It_comes_back_after_a_minute_in_which_nothing_came_through()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await using var machine = await JoinAsync("parted");
        try
        {
            mesh.Home.Line.Loss = 1;
            var until = _clock.Elapsed + TimeSpan.FromMinutes(1);
            await GoneAsync("parted");
            await machine.SaysAsync("was lost. Reconnecting", Limit);
            Say("Both ends know it.");
            while (_clock.Elapsed < until)
                Assert.Contains("42", await mesh.Router.AskAsync("What is 17 + 25?"));
        }
        finally
        {
            mesh.Home.Line.Loss = 0;
        }
        Say("The line works again.");
        await mesh.AnswersAsync("parted", machine);
        Say("It answers again.");
    }

    /// <summary>Its gateways reach it, but no word of governance does: nobody could halt it.</summary>
    [SkippableFact]
    public async Task Without_a_lease_it_answers_nobody()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await using var machine = await JoinAsync("leased");
        await mesh.SignalAsync("governance", Stop, Limit);
        try
        {
            await Eventually.AnswersAsync(async () => await mesh.TryAskAsync("leased") is null, "it refuses to answer", Limit);
            await machine.SaysAsync("has lost contact with governance", Limit);
            Assert.Contains("42", await mesh.Router.AskAsync("What is 17 + 25?"));
        }
        finally
        {
            await mesh.SignalAsync("governance", Continue, Limit);
        }
        await mesh.AnswersAsync("leased", machine);
        Say("It answers again.");
    }

    [SkippableFact]
    public async Task A_halt_and_its_end_reach_it()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await using var machine = await JoinAsync("halted");
        var people = await new People(mesh.Router, mesh.Data).ReadyAsync(Limit);
        try
        {
            await people.HaltAsync("ben");
            await machine.SaysAsync("The mesh is halted", Limit);
        }
        finally
        {
            await people.ResumeAllAsync(Limit);
        }
        await mesh.AnswersAsync("halted", machine);
    }

    [SkippableFact]
    public async Task A_gateway_is_killed_and_it_answers_over_the_other_one()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await using var machine = await JoinAsync("twice");
        var gateway = (await mesh.Router.ExpertsAsync()).Single(e => e.Id == "twice").Worker!;
        Say($"It answers over {gateway}, which is killed.");
        await mesh.ReplaceAsync(gateway, Limit);
        await mesh.AnswersAsync("twice", machine);
        Say($"It answers over {(await mesh.Router.ExpertsAsync()).Single(e => e.Id == "twice").Worker}.");
    }

    /// <summary>More than a lease, and more than the day that a certificate is valid.</summary>
    [SkippableTheory, InlineData("early", "+5h"), InlineData("late", "-30h")]
    public async Task Its_clock_may_be_wrong(string name, string offset)
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        Skip.If(!File.Exists("/usr/bin/faketime"), "There is no faketime (Debian's package faketime).");
        // Without the variable it ends waits at once that .NET measures by the clock that is never set.
        await using var machine = await JoinAsync(name, [], "env", "FAKETIME_FORCE_MONOTONIC_FIX=0", "faketime", "--exclude-monotonic", "-f", offset);
        Assert.Contains("This machine's clock is", machine.Said, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task One_that_is_revoked_is_out_at_once_and_stays_out()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await using var machine = await JoinAsync("leaver");
        var gone = GoneAsync("leaver");
        var (code, said) = await mesh.RevokeAsync("leaver");
        var answered = _clock.Elapsed;
        Assert.True(code == 0, said);
        Say($"It was out {(await gone - answered).TotalMilliseconds:0} ms after `mesh revoke` had ended.");
        Assert.Null(await mesh.TryAskAsync("leaver"));
        Assert.Equal(1, await machine.ExitAsync(Limit));
        await machine.SaysAsync("revoked", Limit);

        await RefusedAsync("leaver", null, 1, "There is no machine 'leaver' in this mesh, or it was revoked.");
    }

    [SkippableFact]
    public async Task A_token_that_is_worth_nothing_is_refused_with_the_cause()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var token = await mesh.InviteAsync("guest");
        await RefusedAsync("cut", token[..^9], 2, "This token is incomplete.");
        await RefusedAsync("foreign", (JoinToken.Parse(token) with { Authority = new('0', 64) }).ToString(), 3, "is not a gateway of this mesh");
        // A folder in which a token was refused takes the next one.
        await using (var machine = new JoinedProcess(Path.Combine(_folder, "foreign"), token, mesh.Home.Launcher))
            await mesh.AnswersAsync("guest", machine);
        await RefusedAsync("copy", token, 1, "This invitation was already used.");
        Assert.Equal(0, (await mesh.RevokeAsync("guest")).Code);
        await RefusedAsync("used", token, 1, "This invitation was already used.");

        token = await mesh.InviteAsync("tardy", "--expires", "10s");
        await Task.Delay(TimeSpan.FromSeconds(11));
        await RefusedAsync("tardy", token, 1, "This invitation has expired.");
    }

    /// <summary>Each is a new machine with a token of its own, and is put out again. <c>MESH_TEST_JOINS</c> says how many.</summary>
    [SkippableFact]
    public async Task Every_join_ends_in_an_answer()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var count = int.Parse(Environment.GetEnvironmentVariable("MESH_TEST_JOINS") ?? "3", CultureInfo.InvariantCulture);
        var (joins, revocations) = (new List<double>(), new List<double>());
        var people = await new People(mesh.Router, mesh.Data).ReadyAsync(Limit);
        foreach (var name in Enumerable.Range(1, count).Select(i => $"guest-{i}"))
        {
            await using var machine = await JoinAsync(name);
            joins.Add(machine.Age.TotalSeconds);
            var (began, gone) = (_clock.Elapsed, GoneAsync(name));
            await people.RevokeAsync("ada", name);
            revocations.Add((await gone - began).TotalSeconds);
        }
        Say($"{count} joins. From `mesh join` to a whole answer: {Spread(joins)} s; {joins.Count(seconds => seconds <= 5)} took at most 5 s.");
        Say($"From sending the revocation until the router has no such expert: {Spread(revocations)} s.");
    }

    /// <summary>In turns, so that both meet the same load. <c>MESH_TEST_ROUNDS</c> says how often; the first third only warms up.</summary>
    [SkippableFact]
    public async Task It_writes_what_a_worker_with_its_model_writes_and_leaves_on_Ctrl_C()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var rounds = int.Parse(Environment.GetEnvironmentVariable("MESH_TEST_ROUNDS") ?? "3", CultureInfo.InvariantCulture);
        await using var machine = await JoinAsync("twin", "--own");
        var times = new List<(double Worker, double Machine)>();
        for (var round = 0; round < rounds; round++)
            times.Add((await TimeOfATokenAsync("arithmetic"), await TimeOfATokenAsync("twin")));
        times = times[(rounds / 3)..];
        Say($"A token of the worker: {Spread(times.Select(t => t.Worker))} ms. Of the machine: {Spread(times.Select(t => t.Machine))} ms.");
        Say($"The machine takes longer by: {Spread(times.Select(t => t.Machine - t.Worker))} ms.");
        machine.Interrupt();
        Assert.Equal(0, await machine.ExitAsync(Limit));
    }

    /// <returns>Milliseconds. Without drafts every token goes there and back.</returns>
    private async Task<double> TimeOfATokenAsync(string model)
    {
        const int Tokens = 128;
        var messages = new[] { new { role = "user", content = "What is 17 + 25?" } };
        var request = new { model, messages, temperature = 0, max_tokens = Tokens, ignore_eos = true, mesh = new { speculation = 0 } };
        var began = _clock.Elapsed;
        using var response = await mesh.Router.PostAsJsonAsync("/v1/chat/completions", request);
        var (answer, took) = (await response.Content.ReadAsStringAsync(), _clock.Elapsed - began);
        Assert.True(answer.Contains("17 + 25 = 42") && answer.Contains($"\"completion_tokens\":{Tokens}"), answer);
        return took.TotalMilliseconds / Tokens;
    }

    private static string Spread(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return $"least {sorted[0]:0.00}, median {sorted[sorted.Length / 2]:0.00}, most {sorted[^1]:0.00}";
    }

    /// <summary>An answer that each expert has a part in, the machine's too.</summary>
    private static object Long => new
    {
        model = "mesh",
        messages = new[] { new { role = "user", content = "Continue the verse: In the beginning" } },
        temperature = 0,
        max_tokens = 100,
        stream = true,
        mesh = new { trace = true, k = 16, gate = "uniform", negligible_weight = 0 },
    };

    private Task<JoinedProcess> JoinAsync(string name, params string[] invitation) => JoinAsync(name, invitation, []);

    private async Task<JoinedProcess> JoinAsync(string name, string[] invitation, params string[] launcher)
    {
        var token = await mesh.InviteAsync(name, invitation);
        var machine = new JoinedProcess(Path.Combine(_folder, name), token, [.. mesh.Home.Launcher, .. launcher]);
        try
        {
            await mesh.AnswersAsync(name, machine);
            Say($"'{name}' answered {machine.Age.TotalSeconds:0.0} s after `mesh join`.");
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    /// <returns>When the mesh had no such expert any more.</returns>
    private async Task<TimeSpan> GoneAsync(string name)
    {
        await Eventually.AnswersAsync(async () => !await mesh.IsReadyAsync(name), $"the mesh has no expert '{name}'", Limit);
        return _clock.Elapsed;
    }

    /// <param name="folder">Of the machine that tries.</param>
    private async Task RefusedAsync(string folder, string? token, int code, string why)
    {
        await using var machine = new JoinedProcess(Path.Combine(_folder, folder), token, mesh.Home.Launcher);
        var ended = await machine.ExitAsync(Limit);
        Assert.True(ended == code, $"{ended}: {machine.Said}");
        await machine.SaysAsync(why, Limit);
    }

    private void Say(string what) => output.WriteLine($"{_clock.Elapsed.TotalSeconds,6:0.0} s  {what}");
}
