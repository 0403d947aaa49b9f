using Mesh.Accounts.Usage.Storage;
using Mesh.Contracts.Requests;
using Mesh.Platform.Keys;
using Mesh.Serving.Answers;

namespace Mesh.Accounts.Usage;

/// <summary>What reading ahead costs. It counts as no request, and reserves nothing that a question would have to wait for.</summary>
internal sealed class ReadAheadReservation : IReservation
{
    private readonly Budgets _budgets;
    private readonly PrepaidPrompts _prepaid;
    private readonly Charge _charge;
    private (AnswerRun Run, PrepaidPrompts.Prompt Prompt)? _reading;
    private volatile int _tokens;

    public ReadAheadReservation(Budgets budgets, PrepaidPrompts prepaid, MeshIdentity identity, string model) =>
        (_budgets, _prepaid, _charge) = (budgets, prepaid, Charge.Of(identity, () => (model, new Counts(0, _tokens, 0))));

    /// <summary>It takes at most half of what is free, because a spent budget would refuse the question.</summary>
    public bool TryReserve(AnswerRun run)
    {
        var prompt = run.Plan.Prompts[0];
        if ((_charge.Limit is not null && 2L * prompt.Length > _budgets.FreeOf(_charge)) || !_budgets.TryAdmit(_charge, 0, Admission.Any))
            throw new ApiException(ErrorKind.Busy, $"The API key '{_charge.Key}' has too little of its {_charge.Limit} tokens per day left "
                + "to read this prompt ahead. The rest is kept for questions.", code: HttpErrors.QuotaSpent)
            {
                RetryAfter = _budgets.UntilReset,
                IsBackground = true,
            };
        _reading = (run, _prepaid.Begin(_charge.User, prompt.AsSpan()));
        return true;
    }

    public Task WaitAsync(InferenceContext context) => throw new InvalidOperationException("Reading ahead waits for no budget.");

    /// <summary>Also one that has given way pays for what it has read.</summary>
    public Task EndAsync()
    {
        if (_reading is var (run, prompt))
            _tokens = _prepaid.Settle(prompt, run.ReadAhead.Cached, run.ReadAhead.Processed);
        return _budgets.EndAsync(_charge);
    }
}
