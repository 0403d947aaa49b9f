using System.Text;
using System.Text.Json;
using Mesh.Templates.Builtins;
using Mesh.Templates.Refusals;
using Mesh.Templates.Syntax;
using Mesh.Templates.Values;

namespace Mesh.Templates;

/// <summary>
/// A Jinja template as model files carry them (<c>tokenizer.chat_template</c>), with the settings of transformers. It sees the variables it is given and nothing else.
/// Safe for concurrent use.
/// </summary>
public sealed class JinjaTemplate
{
    private readonly TemplateLimits _limits;
    private readonly Body _body;

    private JinjaTemplate(Body body, TemplateLimits limits) => (_body, _limits) = (body, limits);

    /// <exception cref="TemplateException">It is no template, or has what there is not here; the message names the line.</exception>
    public static JinjaTemplate Parse(string source, TemplateLimits? limits = null)
    {
        limits ??= new();
        return source.Length <= limits.Source
            ? new(Parser.Read(source, limits.Depth), limits)
            : throw new TemplateException($"It has {source.Length} characters; at most {limits.Source} are read.");
    }

    /// <param name="variables">An object; its fields are the template's variables.</param>
    /// <param name="now">The moment that <c>strftime_now</c> shows.</param>
    /// <exception cref="ConversationRefusedException">The template refuses what it is given.</exception>
    /// <exception cref="TemplateException">It has a fault, or costs more than it may.</exception>
    public string Render(JsonElement variables, DateTimeOffset now, CancellationToken cancellationToken = default)
    {
        var runtime = new Runtime(new(_limits, cancellationToken), now);
        var scope = new Scope(runtime, null);
        foreach (var function in Functions.All)
            scope[function.Name] = function;
        try
        {
            foreach (var field in variables.EnumerateObject())
                scope[field.Name] = JsonValues.Read(field.Value, runtime.Budget);
            var output = new StringBuilder();
            _body.Run(scope.Inner(), output);
            return output.ToString();
        }
        catch (TemplateException fault) when (fault is not ConversationRefusedException && fault.Line == 0)
        {
            throw new TemplateException(fault.Reason, runtime.Line);
        }
    }
}
