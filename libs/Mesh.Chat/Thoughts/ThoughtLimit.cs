using Mesh.Chat.Text;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;
using Mesh.Grammar.Rules;
using Mesh.Grammar.Tokens;
using Mesh.Templates;

namespace Mesh.Chat.Thoughts;

/// <summary>Writes the closing mark once the reasoning has so many tokens. The model then answers.</summary>
/// <param name="answer">What the text is held to besides; it must allow any reasoning. Null for free text.</param>
public sealed class ThoughtLimit(ITokenizer tokenizer, ThoughtStart start, int budget, ITokenConstraint? answer) : ITokenConstraint
{
    private readonly ThoughtReader _thoughts = new(start);
    private readonly ITokenConstraint? _answer = answer;
    private readonly JsonTokenConstraint _closing = new(tokenizer, new LiteralRule([start.Marks.Closing]), int.MaxValue, TokenSpelling.Of(tokenizer));

    /// <summary>What llama-server and vLLM call the budget.</summary>
    public static IReadOnlyList<string> Fields { get; } = ["reasoning_budget", "reasoning_budget_tokens", "thinking_budget_tokens", "thinking_token_budget"];

    /// <summary>Tokens, with the marks.</summary>
    public int Budget => budget;

    /// <summary>Set while the mark is due.</summary>
    private JsonTokenConstraint? Closing => !_thoughts.IsInside || _thoughts.TokenCount < budget ? null : _closing;

    /// <summary>A request's budget, as Anthropic and OpenRouter name it, or in one of <see cref="Fields"/>. Null: none.</summary>
    public static int? Read(in JsonFields body)
    {
        foreach (var (outer, name) in new[] { ("thinking", "budget_tokens"), ("reasoning", "max_tokens") })
            if (TemplateVariables.ObjectIn(body, outer)?.Integer(name, -1, int.MaxValue) is >= 0 and var budget)
                return (int)budget;
        foreach (var name in Fields)
            if (body.Integer(name, -1, int.MaxValue) is >= 0 and var budget)
                return (int)budget;
        return null;
    }

    public bool Allows(int token) => Closing is { } closing ? !tokenizer.EndTokens.Contains(token) && closing.Allows(token) : _answer?.Allows(token) ?? true;

    public ReadOnlySpan<int> Propose() => (Closing ?? _answer) is { } next ? next.Propose() : [];

    public ReadOnlySpan<int> Forced() => (Closing ?? _answer) is { } next ? next.Forced() : [];

    public void Accept(int token)
    {
        Closing?.Accept(token);
        _answer?.Accept(token);
        if (_thoughts.IsOver)
            return;
        _thoughts.Append(token);
        _thoughts.Take();
    }

    public bool TryCopyTo(ITokenConstraint other)
    {
        if (other is not ThoughtLimit copy)
            return false;
        _thoughts.CopyPlaceTo(copy._thoughts);
        return _closing.TryCopyTo(copy._closing) && (_answer?.TryCopyTo(copy._answer!) ?? true);
    }
}
