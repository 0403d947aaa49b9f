using System.Text;
using Mesh.Platform.Texts;
using Spectre.Console;

namespace Mesh.Tool.Backups;

/// <summary>A backup's passphrase. It is never an argument, because other users can see those.</summary>
internal static class Passphrase
{
    public const string Variable = "MESH_PASSPHRASE", Help = $"The passphrase comes from {Variable}, the terminal or standard input.";

    private const int MaxBytes = 4096, GoodLength = 12;
    private static readonly TimeSpan PipeTimeout = TimeSpan.FromMinutes(5);

    /// <param name="isNew">It is typed twice.</param>
    public static async Task<string> ReadAsync(Terminal terminal, bool isNew, CancellationToken cancellationToken)
    {
        var text = terminal.Variable(Variable) is { Length: > 0 } set ? set
            : terminal.IsInteractive ? await AskAsync(terminal, isNew, cancellationToken)
            : terminal.Streams.Pipe is { } pipe ? await ReadLineAsync(pipe, terminal.Clock, cancellationToken) : "";
        if (Encoding.UTF8.GetByteCount(text) is 0 or > MaxBytes)
            throw ToolException.Usage($"A passphrase of 1 to {MaxBytes} bytes is needed. Set {Variable}, or send it on standard input.");
        if (isNew && text.Length < GoodLength)
            terminal.Say($"This passphrase is short. Whoever has the file and guesses it has all keys of the mesh.");
        // Another computer's keyboard may compose accents differently.
        return Nfc.Of(text);
    }

    private static async Task<string> AskAsync(Terminal terminal, bool isNew, CancellationToken cancellationToken)
    {
        var text = await PromptAsync("Passphrase:");
        return !isNew || text == await PromptAsync("The same again:") ? text
            : throw ToolException.Usage("The passphrases differ. No backup was written.");

        Task<string> PromptAsync(string question) => new TextPrompt<string>(question).Secret(null).ShowAsync(terminal.Error, cancellationToken);
    }

    private static async Task<string> ReadLineAsync(Stream pipe, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            // A read of standard input cannot be cancelled.
            return await Task.Run(Read, cancellationToken).WaitAsync(PipeTimeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            return "";
        }

        string Read()
        {
            using var reader = new StreamReader(pipe, leaveOpen: true);
            var line = new StringBuilder();
            while (line.Length <= MaxBytes && reader.Read() is not (-1 or '\r' or '\n') and var next)
                line.Append((char)next);
            return line.ToString();
        }
    }
}
