using System.Buffers;
using System.Text;
using Mesh.Contracts.Labels;
using Mesh.Serving.Answers;
using Mesh.Templates;

namespace Mesh.Features.Tools.Loop;

/// <summary>Makes one answer of several rounds: it passes on what each writes, and holds back its end.</summary>
public sealed class RoundSink(IAnswerSink sink) : IAnswerSink
{
    private readonly ArrayBufferWriter<byte> _text = new(), _thought = new();
    private readonly StringBuilder _whole = new();

    /// <summary>Most formats cannot begin without a model's answer, and a refusal must keep its status. Null once they were passed on.</summary>
    private List<AnswerEvent>? _early = [];
    private Label _label;

    /// <summary>Of the last round that has ended.</summary>
    public Completion? Ended { get; private set; }

    /// <summary>What the model has said in that round, without its calls.</summary>
    public ChatTurn Said { get; private set; } = null!;

    /// <summary>The text of all rounds, as a client puts it together.</summary>
    public string Text => _whole.ToString();

    public bool IsExternal => _label == Label.External;

    public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
    {
        switch (next)
        {
            case AnswerEvent.ToolStep when _early is not null:
                _early.Add(next);
                return default;
            case AnswerEvent.Labelled(var label):
                _label = _label.Join(label.Label);
                return sink.WriteAsync(new AnswerEvent.Labelled(label with { Label = _label }), cancellationToken);
            case AnswerEvent.Grown(var choice, _):
                Take(choice);
                return _early is null ? sink.WriteAsync(next, cancellationToken) : BeginAsync(next, cancellationToken);
            case AnswerEvent.Closed:
                return default;
            case AnswerEvent.Finished(var completion):
                End(completion);
                return BeginAsync(null, cancellationToken);
            default:
                return sink.WriteAsync(next, cancellationToken);
        }
    }

    /// <summary>The last round's end is the answer's.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        if (Ended!.Settings.Stream)
            await sink.WriteAsync(new AnswerEvent.Closed(Ended.Choices[0]), cancellationToken);
        await sink.WriteAsync(new AnswerEvent.Finished(Ended), cancellationToken);
    }

    private async ValueTask BeginAsync(AnswerEvent? first, CancellationToken cancellationToken)
    {
        (var early, _early) = (_early ?? [], null);
        foreach (var next in early.Append(first).OfType<AnswerEvent>())
            await sink.WriteAsync(next, cancellationToken);
    }

    private void Take(CompletionChoice choice)
    {
        _text.Write(choice.Text);
        _thought.Write(choice.Thought);
    }

    private void End(Completion completion)
    {
        if (!completion.Settings.Stream)
            Take(completion.Choices[0]);
        Ended = completion;
        Said = new("assistant", Encoding.UTF8.GetString(_text.WrittenSpan), _thought.WrittenCount == 0 ? null : Encoding.UTF8.GetString(_thought.WrittenSpan));
        _whole.Append(Said.Content);
        _text.ResetWrittenCount();
        _thought.ResetWrittenCount();
    }
}
