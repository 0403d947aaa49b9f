using Mesh.Contracts.Records;

namespace Mesh.Diagnosis.Tests;

public sealed class TroubleTests
{
    private readonly ScriptedDay _day = new ScriptedDay().Machine("desk").Machine("laptop").Model("chat", "desk");

    private Trouble Only => Assert.Single(_day.Explain().Troubles);

    [Fact]
    public void Failures_are_counted_by_their_code_and_machine()
    {
        _day.Ask("chat", 0, Away).Ask("chat", 60, Away).Ask("chat", 90, record => record with { Outcome = RequestOutcome.Failed, Error = "internal_error" });
        Assert.Equal(
            [
                ("2 requests for 'chat' failed with 'no_experts', because 'laptop' was away.", "no_experts", "laptop", 2),
                ("1 request for 'chat' failed with 'internal_error' on 'desk'.", "internal_error", "desk", 3),
            ],
            _day.Explain().Troubles.Select(one => (one.Text, one.Error, one.Machine, one.Latest)));
    }

    [Fact]
    public void A_rest_is_named_but_is_no_failure()
    {
        _day.Ask("chat", 0, record => Away(record) with { Absences = [new("laptop") { Planned = true }] });
        Assert.Equal((TroubleKind.Absence, "laptop"), (Only.Kind, Only.Machine));
    }

    [Theory]
    [InlineData("laptop", "desk", false, "'laptop' stopped answering, and 'desk' took over 1 answer after 16 tokens. Waiting for it took 2.5 s.")]
    [InlineData("", "laptop", false, "The home stopped answering, and 'laptop' took over 1 answer after 16 tokens. Waiting for it took 2.5 s.")]
    [InlineData("laptop", "desk", true, "'laptop' stopped or began to rest, and handed over 1 answer after 16 tokens to 'desk'.")]
    [InlineData("laptop", null, false, "'laptop' was away during 1 request. Waiting for it took 2.5 s.")]
    public void One_request_that_missed_a_machine_is_enough(string machine, string? successor, bool isPlanned, string text)
    {
        Absence absence = new(machine) { TakenOverBy = successor, Planned = isPlanned, AfterTokens = 16, WriteSeconds = 2.5 };
        _day.Ask("chat", 0, record => record with { Alone = machine is "", Absences = [absence] });
        Assert.Equal(text, Only.Text);
        Assert.Equal(1, _day.Explain().Requests);
    }

    [Fact]
    public void A_busy_processor_is_named_with_its_share()
    {
        _day.Ask("chat", 0, work: work => work with { OthersShare = 0.95, HostName = "tower" });
        Assert.Equal("Other programs used 95 % of the processor of 'tower' during 1 request. It wrote 20 tokens/s meanwhile.", Only.Text);
    }

    [Fact]
    public void Slowness_a_little_other_work_and_a_clients_own_faults_raise_no_alarm()
    {
        _day.Ask("chat", 0, record => record with { WriteSeconds = 400 })
            .Ask("chat", 500, work: work => work with { OthersShare = 0.3 })
            .Ask("chat", 600, work: work => work with { OthersShare = 0.7, Gpu = new(30, 30, false) })
            .Ask("chat", 700, record => record with { Outcome = RequestOutcome.Abandoned })
            .Ask("chat", 800, record => record with { Outcome = RequestOutcome.Refused, Error = "context_length_exceeded" })
            .Ask("chat", 900, record => Away(record) with { Background = true });
        Assert.Empty(_day.Explain().Troubles);
    }

    [Fact]
    public void A_user_and_one_request_hear_only_of_their_own_troubles()
    {
        _day.Ask("chat", 0, Away).Ask("chat", 60, record => record with { Key = "laptop", Alone = true });
        WaitQuestion[] questions = [_day.Question with { IsVisible = record => record.Key is not null }, _day.Question with { Request = _day.Records[1] }];
        Assert.All(questions, question => Assert.Equal(TroubleKind.Alone, Assert.Single(_day.Explain(question).Troubles).Kind));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Time_that_was_lost_without_a_machine_leads_to_no_cure(bool isAlone)
    {
        _day.Model("code", "desk").Swap("chat", "code");
        Assert.NotEmpty(_day.Explain().Causes);
        for (var i = 0; i < _day.Records.Count; i++)
            _day.Records[i] = _day.Records[i] with { Alone = isAlone, Absences = isAlone ? null : [new("laptop") { LoadSeconds = 9 }] };
        Assert.Empty(_day.Explain().Causes);
        Assert.Equal(isAlone, _day.Explain(_day.Question with { IsOnMachine = true }).Causes.Any());
    }

    private static RequestRecord Away(RequestRecord record) =>
        record with { Outcome = RequestOutcome.Failed, Error = "no_experts", CompletionTokens = 0, Absences = [new("laptop")] };
}
