using System.Text;
using Mesh.Hosting.Services;

namespace Mesh.Hosting.Background;

/// <summary>Standard output or error of a mesh in the background: whole lines go to the bounded log in its data folder.</summary>
/// <param name="starter">Gets the lines too: the command that started the mesh, for as long as it listens.</param>
public sealed class BackgroundLog(ServiceLog log, TextWriter starter) : TextWriter
{
    private const int MaxLine = 64 << 10;

    private readonly StringBuilder _line = new();

    public override Encoding Encoding => Encoding.UTF8;

    /// <summary>From here on, this process writes to the log.</summary>
    public static void Begin(string data, TimeProvider time)
    {
        var log = new ServiceLog(data, time);
        Console.SetOut(new BackgroundLog(log, Null));
        Console.SetError(new BackgroundLog(log, Console.Error));
        AppDomain.CurrentDomain.UnhandledException += (_, crash) => log.Write($"{crash.ExceptionObject}");
    }

    public override void Write(char value)
    {
        if (value is not ('\r' or '\n'))
            _line.Append(value);
        if (value != '\n' && _line.Length < MaxLine)
            return;
        log.Write(_line.ToString());
        starter.WriteLine(_line.ToString());
        _line.Clear();
    }
}
