using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Architecture.Tests.Settings;

/// <summary>The names of settings as they occur in the product's files.</summary>
internal static partial class ProductSource
{
    private static readonly string[] Code =
    [
        .. from project in Repository.Projects
           where project.Layer is not ("tests" or "bench")
           from file in Files(project, "*.cs")
           where Path.GetFileName(file) != "GraphOperations.cs"   // the names of ggml's operations look like variables
           select File.ReadAllText(file),
    ];

    /// <summary>AppHost sets these for its own processes, or the operating system for all.</summary>
    private static readonly string[] Internal =
        ["MESH_APPHOST", "MESH_RESOURCE", "MESH_STATUS_LINES", "DAPR_HOST_IP", "DAPR_SENTRY_TOKEN_FILE", "DAPR_TRUST_ANCHORS", "DCP_DISABLE_MONITOR_PROCESS", "PATH"];

    /// <summary>Sections, settings and environment variables that the code names in a string.</summary>
    public static IEnumerable<string> Names => Find(Code, Literal()).Concat(Find(Code, Variable())).Select(name => name.Replace(":", "__")).Except(Internal);

    /// <summary>The option classes that the code binds to configuration.</summary>
    public static IEnumerable<string> BoundClasses => Find(Code, Binding());

    public static IEnumerable<string> ComposeVariables =>
        Find(Directory.GetFiles(Path.Combine(Repository.Root, "deploy"), "*compose*.y*ml", SearchOption.AllDirectories).Select(File.ReadAllText), ComposeVariable());

    /// <summary>The build's properties that it compares with the empty string, to see whether the user gave them.</summary>
    public static IEnumerable<string> BuildProperties => Find(
        Repository.Projects.SelectMany(project => Files(project, "*.targets")).Concat(Directory.GetFiles(Repository.Root, "*.targets")).Select(File.ReadAllText), BuildProperty())
        .Except(["MeshRegistry", "MeshRestoredFile", "MeshArchive"]);   // the build and deploy/archive set them

    /// <summary>The members of the enum of this name; none for another type.</summary>
    public static IEnumerable<string> ValuesOf(string type) =>
        from text in Code
        where text.Contains($"enum {type}", StringComparison.Ordinal)
        from declared in CSharpSyntaxTree.ParseText(text).GetRoot().DescendantNodes().OfType<EnumDeclarationSyntax>()
        where declared.Identifier.Text == type
        from member in declared.Members
        select member.Identifier.Text;

    private static IEnumerable<string> Files(Project project, string pattern)
    {
        var folder = Path.GetDirectoryName(Path.Combine(Repository.Root, project.Path))!;
        return Directory.GetFiles(folder, pattern, SearchOption.AllDirectories)
            .Where(file => Path.GetRelativePath(folder, file).Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj"));
    }

    private static IEnumerable<string> Find(IEnumerable<string> texts, Regex name) =>
        texts.SelectMany(text => name.Matches(text)).Select(match => match.Groups[1].Value).Distinct();

    // Dapr's error codes and the names of quantizations look like variables.
    [GeneratedRegex("\"(Mesh(?:(?::|__)[A-Za-z]+)+|(?!ERR_)[A-Z]{2,}(?:_[A-Z]+)+)\"")]
    private static partial Regex Literal();

    [GeneratedRegex("(?:[Vv]ariable\\(|[Cc]onfiguration\\[)\"([A-Z]+)\"")]
    private static partial Regex Variable();

    [GeneratedRegex(@"(?:AddOptions|\)\.Get|\.Configure)<(\w+Options)>\((?:\)\s*\.(?:Bind|Configure<IConfiguration>)|\) \?\?|[\w.]*[Cc]onfiguration\b)")]
    private static partial Regex Binding();

    [GeneratedRegex(@"\$\{(MESH_\w+)")]
    private static partial Regex ComposeVariable();

    [GeneratedRegex(@"'\$\((Mesh\w+)\)' [=!]= ''")]
    private static partial Regex BuildProperty();
}
