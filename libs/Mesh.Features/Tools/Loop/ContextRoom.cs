using System.Text;
using Mesh.Chat.Tools;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Serving.Hosted;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Features.Tools.Loop;

/// <summary>Keeps the results of tools within a model's context, so that its answer still has room.</summary>
/// <param name="window">In tokens. 0: it is not known.</param>
/// <param name="tokenizer">Null: tokens are estimated.</param>
/// <param name="truncates">Old turns give way, so a result may take a quarter of the context in any case.</param>
/// <param name="imageTokens">The most that an image takes. 0: the model does not see.</param>
public sealed class ContextRoom(int window, ITokenizer? tokenizer, bool truncates, int imageTokens = 0)
{
    private const int BytesPerToken = 3, TurnMarkup = 32, MinResult = 64, MaxReserve = 2048;

    /// <summary>The tokens of the conversation so far.</summary>
    public int Used { get; set; }

    /// <summary>Its template has no form for calls. Another server does not tell that.</summary>
    public bool IsUntrained => tokenizer is { Calls: null };

    /// <summary>Its template has a form for calls, or its server takes tools.</summary>
    public bool KnowsCalls { get; private init; }

    /// <summary>Loads no model.</summary>
    /// <exception cref="ApiException">The model is unknown, or cannot be used.</exception>
    public static async Task<ContextRoom> OfAsync(AnswerRequest request, ModelDirectory models, CancellationToken cancellationToken)
    {
        var (name, own) = (request.Settings.Model, request.Settings.Ensemble);
        var needs = new ModelNeeds(ModelUse.Inspect, own?.Experts) { Requester = request.Requester, OwnMachines = own is { OwnMachines: true } };
        using var model = await models.LeaseAsync(models.ConsensusOf(name)?.Members[0].Model ?? name, needs, cancellationToken);
        var imageTokens = !models.Describe(models.Find(name)).Sees ? 0 : model.Cards.Min(card => card.Projector?.ImageTokens) ?? ImageTokenLimits.Cpu;
        var truncates = request.Input is AnswerInput.Chat { Truncates: true };
        return new(ContextWindow.Of(model.Cards), model.Tokenizer, truncates, imageTokens) { KnowsCalls = model.KnowsCalls() };
    }

    public int Count(IEnumerable<Tool> tools) => tools.Sum(tool => Count(tool.Definition));

    public int Count(IEnumerable<ChatTurn> turns) => turns.Sum(turn => TurnMarkup + Count(turn.Content) + turn.Calls.Sum(call => Count(call.Arguments)));

    public bool IsHalfFreeWith(IEnumerable<ChatTurn> turns) => window == 0 || Count(turns) <= window / 2;

    /// <summary>Whether the result can be taken whole.</summary>
    /// <param name="sharers">The results of this round that are still to come, with this one.</param>
    public bool Fits(string result, int sharers) => Count(result) <= Free(sharers);

    /// <summary>The result, or its start with a note. It counts as used.</summary>
    /// <inheritdoc cref="Fits"/>
    public string Take(string result, int sharers)
    {
        var (free, length, tokens) = (Free(sharers), result.Length, Count(result));
        for (; tokens > free; tokens = Count(result[..length]))
        {
            length = (int)(0.95 * length * free / tokens);
            length -= length > 0 && char.IsHighSurrogate(result[length - 1]) ? 1 : 0;
        }
        Used += tokens + TurnMarkup;
        return length == result.Length ? result : $"{result[..length]}\n{HostedCall.CutNote}";
    }

    /// <summary>How many of a result's images fit, and how finely. They leave its text half of the room, or a quarter in low detail.</summary>
    /// <inheritdoc cref="Fits"/>
    public (int Count, ImageDetail Detail) TakeImages(int count, int sharers)
    {
        var free = Free(sharers);
        var (detail, each) = (long)count * imageTokens <= free / 2 ? (ImageDetail.Auto, imageTokens) : (ImageDetail.Low, ImageTokenLimits.Low);
        count = detail == ImageDetail.Auto ? count : Math.Min(count, free / 4 * 3 / each);
        Used += count * each;
        return (count, detail);
    }

    private int Free(int sharers) => window == 0 ? int.MaxValue
        : Math.Max(MinResult, Math.Max(truncates ? window / 4 : 0, window - Math.Min(window / 4, MaxReserve) - Used) / sharers - 2 * TurnMarkup);

    private int Count(string text) => tokenizer?.Encode(text).Length ?? Encoding.UTF8.GetByteCount(text) / BytesPerToken;
}
