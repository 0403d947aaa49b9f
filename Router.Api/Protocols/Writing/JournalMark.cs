using System.Numerics;
using System.Text.Json.Serialization;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Router.Api.Protocols.Writing;

/// <summary>How the events since the last mark came about. A change of it needs a new protocol number.</summary>
internal sealed record JournalMark
{
    /// <summary>In the mark of the answer's first events.</summary>
    public AnswerOrigin? Origin { get; set; }

    /// <inheritdoc cref="Origin"/>
    public AnswerLabel? Label { get; set; }

    /// <summary>Keep-alives of an answer that has begun. The Responses API numbers them.</summary>
    public int Pings { get; set; }

    public List<JournalStep>? Steps { get; set; }
}

/// <summary>One <see cref="AnswerEvent.Grown"/>.</summary>
/// <param name="Token">Null for the echo of a prompt.</param>
/// <param name="Calls">The ids of all its choice's calls, if one is new.</param>
/// <param name="Cached">The cached tokens of the prompt, with the first token.</param>
/// <param name="Sum">See <see cref="SumOf"/>.</param>
/// <param name="Events">How many it became.</param>
internal sealed record JournalStep(int Choice, WrittenToken? Token, string[]? Calls, int Cached, uint Sum, int Events)
{
    /// <summary>A checksum of the choice's news. Another release may make other pieces of the same tokens.</summary>
    public static uint SumOf(CompletionChoice choice)
    {
        var sum = Add(Add((uint)choice.Finish, choice.Text), choice.Thought);
        foreach (var call in choice.Calls)
            sum = Add(sum, call.Arguments);
        return sum;
    }

    private static uint Add(uint sum, ReadOnlySpan<byte> text)
    {
        foreach (var next in text)
            sum = BitOperations.Crc32C(sum, next);
        return BitOperations.Crc32C(sum, ~(uint)text.Length);
    }
}

[JsonSourceGenerationOptions(
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals)]
[JsonSerializable(typeof(JournalMark))]
internal sealed partial class JournalJson : JsonSerializerContext;
