using System.Text.Json.Nodes;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Tokens;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Tokens;
using Mesh.Templates;

namespace Mesh.Chat;

/// <summary>What an answer must look like. It changes both the prompt and the tokens that may come.</summary>
/// <param name="Grammar">Null for free text.</param>
/// <param name="Template">What the request hands to the model's chat template.</param>
public readonly record struct AnswerForm(Rule? Grammar = null, ToolSet? Tools = null, JsonObject? Template = null)
{
    /// <summary>An answer that must have a form has it from its first token on.</summary>
    public bool MayThink => Grammar is null && Tools?.IsForced != true;

    /// <summary>Holds one answer to this form from its beginning; null for free text.</summary>
    /// <param name="thoughts">Null where no thoughts can come.</param>
    /// <param name="maxTokens">The answer ends within so many.</param>
    public ITokenConstraint? Constrain(ITokenizer tokenizer, ThoughtStart? thoughts, int maxTokens)
    {
        if (Tools is not { } tools)
            return Grammar is { } grammar ? new JsonTokenConstraint(tokenizer, grammar, maxTokens) : null;
        var markup = CallMarkup.Of(tokenizer);
        if (!tools.IsForced && Grammar is { } answer)
            return Hold(CallGrammar.Beside(answer, tools, markup), maxTokens);
        var calls = CallGrammar.Of(tools, markup);
        if (tools.IsForced)
        {
            var forced = Hold(calls, maxTokens);
            forced.Feed(markup.Opening);   // the prompt has it
            return forced;
        }
        var start = new CallStart(tools, markup, isFirst: false);
        return thoughts is null ? MayCall(maxTokens) : new ThoughtConstraint(new(thoughts, keepsMarks: true), MayCall, maxTokens);

        ToolTokenConstraint MayCall(int most) => new(markup.Spelling, start, left => Hold(calls, left), most);
        JsonTokenConstraint Hold(Rule rule, int most) => new(tokenizer, rule, most, markup.Spelling);
    }
}
