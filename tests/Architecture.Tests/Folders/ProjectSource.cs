using System.Collections.Concurrent;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Architecture.Tests.Folders;

/// <summary>A file names a type that another folder of its project declares. Paths are relative to the project, with '/'; its own folder is "".</summary>
/// <param name="To">The folder of the type.</param>
internal sealed record FolderUse(string File, string To, string Type)
{
    public string From => ProjectSource.FolderOf(File);

    public override string ToString() => $"{File} uses {Type}";
}

/// <summary>The C# files of one project, read by the compiler. Nothing has to be built, because only the project's own types are looked up.</summary>
internal sealed class ProjectSource
{
    private static readonly ConcurrentDictionary<string, ProjectSource> Known = [];
    private static readonly CSharpParseOptions Syntax = new(LanguageVersion.Latest, DocumentationMode.None);
    private static readonly MetadataReference BaseLibrary = MetadataReference.CreateFromFile(typeof(object).Assembly.Location);
    private readonly string _rootNamespace;
    private readonly SyntaxTree[] _files;

    public ProjectSource(string rootNamespace, IEnumerable<(string Path, string Text)> files)
    {
        _rootNamespace = rootNamespace;
        _files = [.. files.OrderBy(f => f.Path, StringComparer.Ordinal).Select(f => CSharpSyntaxTree.ParseText(f.Text, Syntax, f.Path))];
    }

    /// <summary>The edges between folders, one for each file and type. A link in a comment is no use.</summary>
    public IReadOnlyList<FolderUse> Uses => field ??= FindUses();

    /// <summary>Files whose namespace is not the project's name and their folders.</summary>
    public IEnumerable<string> WrongNamespaces =>
        from file in _files
        let expected = $"{_rootNamespace}.{FolderOf(file.FilePath).Replace('/', '.')}".TrimEnd('.')
        let members = file.GetCompilationUnitRoot().Members
        where !members.Any(m => m is GlobalStatementSyntax)   // a program's statements cannot be in a namespace
        where members.Any(m => m is not BaseNamespaceDeclarationSyntax space || space.Name.ToString() != expected)
        select $"{file.FilePath} must have the namespace {expected}.";

    /// <param name="name">Such as "Router.Api".</param>
    public static ProjectSource Of(string name) => Known.GetOrAdd(name, Read);

    public static string FolderOf(string file) => file[..Math.Max(0, file.LastIndexOf('/'))];

    private static ProjectSource Read(string name)
    {
        var project = Path.Combine(Repository.Root, Repository.Projects.Single(p => p.Name == name).Path);
        var folder = Path.GetDirectoryName(project)!;
        return new(
            XDocument.Load(project).Descendants("RootNamespace").SingleOrDefault()?.Value ?? name,
            from file in Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
            let path = Path.GetRelativePath(folder, file).Replace('\\', '/')
            where path.Split('/')[0] is not ("bin" or "obj")
            select (path, File.ReadAllText(file)));
    }

    private FolderUse[] FindUses()
    {
        var compilation = CSharpCompilation.Create(_rootNamespace, _files, [BaseLibrary]);
        var types = compilation.GetSymbolsWithName(_ => true, SymbolFilter.Type).OfType<INamedTypeSymbol>().ToArray();
        var extensions = types.SelectMany(type => ExtensionsOf(type).Select(member => (member.Name, type))).ToLookup(e => e.Name, e => e.type);
        var declared = types.Select(type => (type.Name, type)).ToLookup(t => t.Name, t => t.type);
        var uses = new List<FolderUse>();
        foreach (var file in _files)
        {
            var model = compilation.GetSemanticModel(file);
            var folder = FolderOf(file.FilePath);
            var found = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
            foreach (var name in file.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>())
            {
                // Binding is slow, so a name is bound only if it may mean a type that is news.
                var text = name.Identifier.ValueText;
                foreach (var type in declared[text].Concat(declared[text + "Attribute"]).Concat(extensions[text]))
                    if (FolderOf(type) != folder && !found.Contains(type) && Means(model, name, type, isExtension: extensions[text].Contains(type, SymbolEqualityComparer.Default)))
                    {
                        found.Add(type);
                        uses.Add(new(file.FilePath, FolderOf(type), type.Name));
                    }
            }
        }
        return [.. uses];
    }

    private static bool Means(SemanticModel model, SimpleNameSyntax name, INamedTypeSymbol type, bool isExtension)
    {
        var info = model.GetSymbolInfo(name);
        var symbols = info.Symbol is { } symbol ? [symbol] : info.CandidateSymbols;
        if (symbols.Any(s => SymbolEqualityComparer.Default.Equals(TypeNamedBy(s)?.OriginalDefinition, type)))
            return true;
        // The compiler finds no extension of a type from another assembly here. One of that name counts if its class is in scope.
        return isExtension && symbols.IsEmpty && name.Parent is MemberAccessExpressionSyntax or MemberBindingExpressionSyntax
            && model.LookupNamespacesAndTypes(name.SpanStart, name: type.Name).Contains(type, SymbolEqualityComparer.Default);
    }

    private static INamedTypeSymbol? TypeNamedBy(ISymbol symbol) => symbol switch
    {
        INamedTypeSymbol type => type,
        { ContainingType.IsExtension: true } => symbol.ContainingType.ContainingType,
        IMethodSymbol { IsExtensionMethod: true } or IMethodSymbol { MethodKind: MethodKind.Constructor } => symbol.ContainingType,
        _ => null,
    };

    private static IEnumerable<ISymbol> ExtensionsOf(INamedTypeSymbol type) => !type.IsStatic ? []
        : type.GetMembers().Where(m => m is IMethodSymbol { IsExtensionMethod: true }).Concat(type.GetTypeMembers().Where(t => t.IsExtension).SelectMany(t => t.GetMembers()));

    private static string FolderOf(ISymbol type) => FolderOf(type.Locations[0].SourceTree!.FilePath);
}
