using Mesh.Tool;

namespace Router.Api.Tests.Commands;

/// <summary>A pipe, or a terminal at which these keys are typed and then Ctrl+D.</summary>
internal sealed class ScriptedStreams(string keys = "") : IStandardStreams, IDisposable
{
    public const char CtrlC = '\x03', Backspace = '\b', Up = '↑', Left = '←', Pause = '‖';

    private readonly Queue<char> _keys = new(keys);
    private Action? _interrupt;

    public Stream? Pipe { get; init; }

    public bool IsOutputTerminal { get; init; }

    public bool IsOutputClosed { get; init; }

    /// <summary>Is awaited at each <see cref="Pause"/> among the keys.</summary>
    public Func<Task> OnPause { get; init; } = () => Task.CompletedTask;

    public async Task<ConsoleKeyInfo> ReadKeyAsync(CancellationToken cancellationToken)
    {
        for (; _keys.TryPeek(out var first) && first == Pause; _keys.Dequeue())
            await OnPause();
        var typed = _keys.TryDequeue(out var next) ? next : '\x04';
        if (typed == CtrlC)
            Interrupt();
        cancellationToken.ThrowIfCancellationRequested();
        var key = typed switch { Backspace => ConsoleKey.Backspace, Up => ConsoleKey.UpArrow, Left => ConsoleKey.LeftArrow, _ => ConsoleKey.None };
        return new(key == ConsoleKey.None ? typed : '\0', key, false, false, false);
    }

    public List<bool> PasteMarks { get; } = [];

    public void MarkPastes(bool isOn) => PasteMarks.Add(isOn);

    public IDisposable OnInterrupt(Action interrupt)
    {
        _interrupt = interrupt;
        return this;
    }

    public void Interrupt() => _interrupt!();

    public void Dispose() => _interrupt = null;
}
