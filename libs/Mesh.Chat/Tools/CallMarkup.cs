using Mesh.Chat.Text;
using Mesh.Grammar.Notations;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>A model's form of calls, as its tokens spell it.</summary>
public sealed class CallMarkup
{
    private CallMarkup(ToolCallForm form, TokenSpelling spelling)
    {
        (Form, Spelling) = (form, spelling);
        (Opening, Before, AfterName) = (spelling.Spell(form.Opening), spelling.Spell(form.Before), spelling.Spell(form.AfterName));
        (Between, After) = (form.Between is null ? null : spelling.Spell(form.Between), spelling.Spell(form.After));
        var same = Between is null ? Before.Length : Before.Reverse().Zip(Between.Reverse()).TakeWhile(pair => pair.First == pair.Second).Count();
        NameStart = Before[^same..];
        Notation = form.Literals is { } literals ? new(literals.Quote is null ? null : spelling.Spell(literals.Quote), literals.IsSorted) : null;
        Other = form.Other is null ? null : new(form.Other, spelling);
    }

    public ToolCallForm Form { get; }
    public TokenSpelling Spelling { get; }
    public byte[] Opening { get; }
    public byte[] Before { get; }
    public byte[] AfterName { get; }
    public byte[]? Between { get; }
    public byte[] After { get; }

    /// <summary>What stands before every call's name, the first's too; empty where they have nothing in common.</summary>
    public byte[] NameStart { get; }

    /// <summary>Of the arguments; null where they are JSON or written one by one.</summary>
    public Notation? Notation { get; }

    /// <summary>What follows a name at once; empty where that depends on the arguments.</summary>
    public byte[] NameEnd => AfterName.Length > 0 ? AfterName[..1] : Form.Parameters is not null ? [] : [Notation?.Brackets.Opening ?? (byte)'{'];

    /// <summary>See <see cref="ToolCallForm.Other"/>.</summary>
    public CallMarkup? Other { get; }

    /// <summary>That of the model's template; where that tells nothing of tools, the form in which <see cref="ToolPrompt"/> does.</summary>
    public static CallMarkup Of(ITokenizer tokenizer) => new(tokenizer.Calls ?? ToolCallForm.Hermes, TokenSpelling.Of(tokenizer));
}
