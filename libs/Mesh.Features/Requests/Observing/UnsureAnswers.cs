using Mesh.Accounts.Keys;
using Mesh.Contracts.Observations;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Store.Settings;
using Mesh.Templates;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Requests.Observing;

/// <summary>The least probable answers of the period, with their texts. They are only in RAM. Safe for concurrent use.</summary>
public sealed class UnsureAnswers(ObservedPeriod period, IOptions<RouterOptions> options, ApiKeys keys) : IAnswerData
{
    private readonly List<ObservedAnswer> _answers = [];

    /// <summary>Whether prompts and answers may be shown: the agent puts them into proposals, which all who have a key can read.</summary>
    public bool KeepsTexts => options.Value.ObserveTexts ?? (!keys.AreInUse && keys.List() is []);

    /// <summary>Guests and machines ask without a key, so by default only the owner's texts are shown.</summary>
    public bool KeepsTextsOf(string? user) => KeepsTexts && (options.Value.ObserveTexts == true || user == UserIds.Local);

    /// <param name="answer">Its first tokens.</param>
    public void Add(
        string id, ITokenizer tokenizer, ReadOnlySpan<int> prompt, ReadOnlySpan<int> answer, double logProbability, int tokens,
        string? pool = null)
    {
        if (!KeepsTexts || tokens == 0 || !double.IsFinite(logProbability))
            return;
        lock (_answers)
        {
            Expire();
            // It competes only with recent ones, since it outlasts the others.
            if (_answers.FindAll(one => period.IsCurrent(one.At)) is { Count: >= RouterObservations.MostAnswers } rivals)
            {
                var surest = rivals.MaxBy(one => one.LogProbability)!;
                if (surest.LogProbability <= logProbability)
                    return;
                _answers.Remove(surest);
            }
            _answers.Add(new(id, period.Now, Text(prompt), Text(answer), logProbability, tokens) { Pool = pool });
        }

        string Text(ReadOnlySpan<int> part) => ObservedText.Cut(tokenizer.Decode(part[..Math.Min(part.Length, RouterObservations.MostText)]))!;
    }

    /// <summary>The worst first.</summary>
    public IReadOnlyList<ObservedAnswer> Read()
    {
        lock (_answers)
        {
            Expire();
            return !KeepsTexts ? [] : [.. _answers.OrderBy(one => one.LogProbability).Take(RouterObservations.MostAnswers)];
        }
    }

    /// <summary>It does not know who asked. Only they and admins have an answer's id.</summary>
    public Task ForgetAsync(IReadOnlyList<string> owners, IReadOnlySet<string> answers, CancellationToken cancellationToken)
    {
        lock (_answers)
            _answers.RemoveAll(one => answers.Contains(one.Id));
        return Task.CompletedTask;
    }

    private void Expire()
    {
        var from = period.From;
        _answers.RemoveAll(one => one.At < from);
    }
}
