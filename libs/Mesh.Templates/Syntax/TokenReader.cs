using Mesh.Templates.Refusals;

namespace Mesh.Templates.Syntax;

/// <summary>Walks over the tokens of a template.</summary>
/// <param name="depth">Most expressions and blocks inside one another.</param>
internal class TokenReader(List<Token> tokens, int depth)
{
    private int _at, _depth;

    protected Token Next => tokens[_at];

    /// <summary>There is always one more: the end of a tag, or of the template.</summary>
    protected Token AfterNext => tokens[Math.Min(_at + 1, tokens.Count - 1)];

    protected int Line => Next.Line;

    protected Token Take() => tokens[_at].Kind == TokenKind.End ? tokens[_at] : tokens[_at++];

    protected bool TakeIf(string symbol)
    {
        var isNext = Next.Is(symbol);
        if (isNext)
            _at++;
        return isNext;
    }

    protected bool TakeWord(string word)
    {
        var isNext = Next.IsWord(word);
        if (isNext)
            _at++;
        return isNext;
    }

    protected void Expect(string symbol)
    {
        if (!TakeIf(symbol))
            throw Unexpected($"'{symbol}'");
    }

    protected string ExpectName() => Next.Kind == TokenKind.Name ? Take().Text : throw Unexpected("a name");

    protected TemplateException Unexpected(string wanted) => new($"expected {wanted}, but found {Next}.", Line);

    protected void Enter()
    {
        if (++_depth > depth)
            throw new TemplateException($"More than {depth} expressions or blocks are nested.", Line);
    }

    protected void Leave() => _depth--;
}
