namespace Router.Api.Tests.Protocols.Thoughts;

/// <summary>An embedded model with the chat template of one that thinks.</summary>
public sealed class ThinkingModel() : TemplateModel(Template)
{
    /// <summary><c>opens</c> makes it write the opening mark itself, whatever it is told of thinking.</summary>
    private const string Template = """
        {% for m in messages %}<|im_start|>{{ m.role }}
        {% if m.reasoning_content %}<think>{{ m.reasoning_content }}</think>{% endif %}{{ m.content }}<|im_end|>
        {% endfor %}
        {% if add_generation_prompt %}<|im_start|>assistant{% if reasoning_effort %} ({{ reasoning_effort }}){% endif %}
        {% if mood %} {{ mood }}{% endif %}{% if dates %}{{ dates.today() }}{% endif %}:
        {% if opens %}<think>
        {% elif enable_thinking is defined and not enable_thinking %}<think></think>{% endif %}{% endif %}
        """;

    /// <summary>The prompt of the last request; control tokens have no text.</summary>
    internal static string Prompt(RouterHost router) => ScriptedWorkers.Tokenizer.Decode(router.Loop.Requests[^1].Prompt.Span);
}
