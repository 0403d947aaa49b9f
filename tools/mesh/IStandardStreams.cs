namespace Mesh.Tool;

/// <summary>Standard input and output as a conversation needs them: key by key, and with Ctrl+C as a signal that does not end the program.</summary>
internal interface IStandardStreams
{
    /// <summary>Standard input; null where that is a terminal.</summary>
    Stream? Pipe { get; }

    bool IsOutputTerminal { get; }

    /// <summary>Whether the reader of standard output is gone, as <c>head</c> is after its lines.</summary>
    bool IsOutputClosed { get; }

    /// <summary>The next key, without an echo.</summary>
    Task<ConsoleKeyInfo> ReadKeyAsync(CancellationToken cancellationToken);

    /// <summary>Asks the terminal to put marks around pasted text (bracketed paste), or to stop that.</summary>
    void MarkPastes(bool isOn);

    /// <summary>Until the result is disposed, Ctrl+C calls this and does nothing else.</summary>
    IDisposable OnInterrupt(Action interrupt);
}
