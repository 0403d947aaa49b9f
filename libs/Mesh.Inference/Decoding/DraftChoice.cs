using Mesh.Contracts.Steps;
using Mesh.Inference.Sparse;
using Mesh.Sampling;

namespace Mesh.Inference.Decoding;

/// <summary>The tokens that the router would draw if this expert answered alone. Null stands for one that is not known. For one thread.</summary>
internal sealed class DraftChoice
{
    private readonly TopTokens _top = new();
    private readonly BiasedTokens _biased;
    private readonly SparseDistribution _rounded = new();
    private readonly Mixture _mixture = new(0);

    public DraftChoice() => _biased = new(_top);

    /// <summary>Where a continuation begins: with the expert's own choice, behind the step's last token.</summary>
    /// <param name="stopsAtWrongDraft">It begins at the first draft that the expert would not have chosen, and so is of use after a rejection.</param>
    public (int Position, int Token)? First(StepWork work, bool stopsAtWrongDraft = true)
    {
        var (request, sequence) = (work.Request, work.Sequence!);
        if (sequence.Draws?.Follow(request) is not { } forecast)
            return null;
        var position = work.End - request.Drafts;
        forecast.GoTo(sequence.Tokens[..position], request.IsAhead ? null : request.Sampling.MirostatLimit);
        for (var place = 0; Draw(work, work.Reply.Distributions[place]) is { } token; place++, position++)
        {
            if (place == request.Drafts || (stopsAtWrongDraft && token != sequence.Tokens[position]))
                return (position, token);
            forecast.Accept(sequence.Tokens[position]);
        }
        return null;
    }

    /// <summary>The token behind the newest one of the step's continuation.</summary>
    public int? Next(StepWork work, SparseDistribution listed)
    {
        work.Sequence!.Draws?.Forecast?.Accept(work.Reply.Continuation[^1]);
        return Draw(work, listed);
    }

    /// <summary>Fills <paramref name="into"/> with the tokens of a row that the router may draw.</summary>
    /// <returns>False: the logits are no numbers.</returns>
    public bool TryList(StepRequest request, ReadOnlySpan<float> row, SparseDistribution into)
    {
        var logSumExp = RowReduction.LogSumExp(row, out var max);
        if (!float.IsFinite(logSumExp))
            return false;
        List(request, row, max, logSumExp, into);
        return true;
    }

    /// <inheritdoc cref="TryList" path="/summary"/>
    public void List(StepRequest request, ReadOnlySpan<float> row, float max, float logSumExp, SparseDistribution into)
    {
        into.Clear();
        _top.Extract(row, max, logSumExp, into);
        _biased.Add(row, logSumExp, request.Biases, into);
    }

    /// <summary>Cut-offs depend on how the wire rounds. A step without sampling has none.</summary>
    private int? Draw(StepWork work, SparseDistribution listed)
    {
        if (!work.Request.Sampling.Settings.IsEmpty)
            SparseCodec.Round(listed, listed = _rounded);
        return work.Sequence!.Draws?.Forecast?.Draw(listed, _mixture);
    }
}
