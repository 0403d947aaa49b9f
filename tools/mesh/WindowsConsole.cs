using System.Text;

namespace Mesh.Tool;

/// <summary>On Windows, .NET writes in the console's old code page, which turns most of the world's letters into question marks.</summary>
internal static class WindowsConsole
{
    /// <summary>A terminal gets UTF-16, which leaves its code page as it is. A pipe or a file gets UTF-8, as on other systems.</summary>
    public static void UseUnicode()
    {
        Console.OutputEncoding = Encoding.Unicode;
        if (Console.IsOutputRedirected)
            Console.SetOut(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
        if (Console.IsErrorRedirected)
            Console.SetError(new StreamWriter(Console.OpenStandardError()) { AutoFlush = true });
    }
}
