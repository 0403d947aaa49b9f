using Mesh.Documents.Extraction.Child;

namespace Mesh.Documents.Tests.Extraction;

/// <summary>Makes this assembly the child process, as the router's program is in a mesh.</summary>
internal static class TestProgram
{
    public const string Name = "Mesh.Documents.Tests";

    public static int Main(string[] args) => args is [ParserProgram.Command] ? ParserProgram.Run() : 1;
}
