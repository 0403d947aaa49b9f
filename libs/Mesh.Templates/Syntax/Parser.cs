using Mesh.Templates.Refusals;

namespace Mesh.Templates.Syntax;

/// <summary>Tags and what stands between them.</summary>
internal sealed class Parser : ExpressionParser
{
    private int _loops;

    private Parser(List<Token> tokens, int depth) : base(tokens, depth)
    {
    }

    /// <exception cref="TemplateException">It is no template.</exception>
    public static Body Read(string source, int depth)
    {
        var parser = new Parser(Lexer.Read(source), depth);
        var body = parser.Body();
        return parser.Next.Kind == TokenKind.End ? body : throw new TemplateException($"{parser.Next} closes nothing.", parser.Line);
    }

    /// <summary>Up to the end, or to the name of a tag that is one of <paramref name="ends"/>.</summary>
    private Body Body(params ReadOnlySpan<string> ends)
    {
        var begun = Line;
        Enter();
        var statements = new List<Statement>();
        while (Next.Kind != TokenKind.End)
        {
            var token = Take();
            if (token.Kind == TokenKind.Text)
                statements.Add(new Text(token.Text, token.Line));
            else if (token.Kind == TokenKind.BeginOutput)
            {
                statements.Add(new Output(Tuple(), token.Line));
                End(TokenKind.EndOutput);
            }
            else if (Next.Kind == TokenKind.Name && (ends.Contains(Next.Text) || Next.Text.StartsWith("end", StringComparison.Ordinal) || Next.Text is "else" or "elif"))
            {
                Leave();
                return ends.Contains(Next.Text) ? new(statements) : throw new TemplateException($"'{Next.Text}' closes nothing that is open.", Line);
            }
            else
                statements.Add(Tag());
        }
        Leave();
        return ends.Length == 0 ? new(statements) : throw new TemplateException($"'{ends[^1]}' is missing.", begun);
    }

    private Statement Tag()
    {
        var (line, name) = (Line, ExpectName());
        return name switch
        {
            "if" => ReadIf(line),
            "for" => ReadFor(line),
            "set" => ReadSet(line),
            "macro" => ReadMacro(line),
            "call" => ReadCall(line),
            "filter" => ReadFilterBlock(line),
            "with" => ReadWith(line),
            "generation" => new Block([], Closed("endgeneration"), hasScope: false, line),
            "break" or "continue" when _loops > 0 => ReadJump(name == "break" ? Flow.Break : Flow.Continue, line),
            "break" or "continue" => throw new TemplateException($"'{name}' is outside a loop.", line),
            "include" or "import" or "from" or "extends" or "block" => throw new TemplateException($"'{name}' needs other templates, and there are none.", line),
            _ => throw new TemplateException($"There is no tag '{name}'.", line),
        };
    }

    private Body Closed(string end)
    {
        End(TokenKind.EndTag);
        var body = Body(end);
        Take();
        End(TokenKind.EndTag);
        return body;
    }

    private void End(TokenKind kind)
    {
        if (Next.Kind != kind)
            throw Unexpected("the end of the tag");
        Take();
    }

    private If ReadIf(int line)
    {
        var branches = new List<(Expression?, Body)>();
        for (Expression? test = Tuple(); ; test = Tuple())
        {
            End(TokenKind.EndTag);
            branches.Add((test, Body("elif", "else", "endif")));
            var end = Take().Text;
            if (end == "elif")
                continue;
            if (end == "else")
                branches.Add((null, Closed("endif")));
            else
                End(TokenKind.EndTag);
            return new(branches, line);
        }
    }

    private For ReadFor(int line)
    {
        var target = Targets();
        if (!TakeWord("in"))
            throw Unexpected("'in'");
        var over = Tuple(hasConditions: false);
        var filter = TakeWord("if") ? Expression() : null;
        TakeWord("recursive");
        End(TokenKind.EndTag);
        _loops++;
        var body = Body("else", "endfor");
        _loops--;
        if (Take().Text == "else")
            return new(target, over, filter, body, Closed("endfor"), line);
        End(TokenKind.EndTag);
        return new(target, over, filter, body, null, line);
    }

    /// <summary>Names with commas, a field of a namespace, or names in brackets.</summary>
    private Target Targets()
    {
        var names = new List<Expression>();
        do
        {
            if (TakeIf("("))
            {
                names.Add(Tuple());
                Expect(")");
                continue;
            }
            Expression name = new Name(ExpectName());
            names.Add(TakeIf(".") ? new Member(name, new Literal(ExpectName()), isDotted: true) : name);
        }
        while (TakeIf(",") && !Next.IsWord("in") && !Next.Is("="));
        return new(names.Count == 1 ? names[0] : new ListOf(names, isTuple: true));
    }

    private Statement ReadSet(int line)
    {
        var target = Targets();
        if (TakeIf("="))
        {
            var value = Tuple();
            End(TokenKind.EndTag);
            return new Set(target, value, line);
        }
        return new SetBlock(target, Filters(), Closed("endset"), line);
    }

    private FilterBlock ReadFilterBlock(int line)
    {
        var first = FirstFilter();
        return new([first, .. Filters()], Closed("endfilter"), line);
    }

    private Filter FirstFilter() => new(null, ExpectName(), Next.Is("(") ? Arguments() : ArgumentList.Empty);

    private List<Filter> Filters()
    {
        var filters = new List<Filter>();
        while (Next.Is("|"))
            filters.Add(ReadFilter(null));
        return filters;
    }

    private Macro ReadMacro(int line) => ReadMacro(ExpectName(), "endmacro", line);

    private Macro ReadMacro(string name, string end, int line)
    {
        var parameters = Next.Is("(") ? Parameters() : [];
        var loops = _loops;
        _loops = 0;
        var body = Closed(end);
        _loops = loops;
        return new(name, parameters, body, line);
    }

    private List<Parameter> Parameters()
    {
        Expect("(");
        var parameters = new List<Parameter>();
        while (!TakeIf(")"))
        {
            if (parameters.Count > 0)
                Expect(",");
            parameters.Add(new(ExpectName(), TakeIf("=") ? Expression() : null));
        }
        return parameters;
    }

    private CallBlock ReadCall(int line)
    {
        var parameters = Next.Is("(") ? Parameters() : [];
        Expression of = new Name(ExpectName());
        while (TakeIf("."))
            of = new Member(of, new Literal(ExpectName()), isDotted: true);
        var arguments = Arguments();
        var loops = _loops;
        _loops = 0;
        var body = Closed("endcall");
        _loops = loops;
        return new(of, arguments, new("caller", parameters, body, line), line);
    }

    private Block ReadWith(int line)
    {
        var names = new List<(Target, Expression)>();
        while (Next.Kind != TokenKind.EndTag)
        {
            if (names.Count > 0)
                Expect(",");
            var name = new Name(ExpectName());
            Expect("=");
            names.Add((new(name), Expression()));
        }
        return new(names, Closed("endwith"), hasScope: true, line);
    }

    private Jump ReadJump(Flow flow, int line)
    {
        End(TokenKind.EndTag);
        return new(flow, line);
    }
}
