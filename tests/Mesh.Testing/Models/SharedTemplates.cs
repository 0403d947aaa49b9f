using Xunit;

namespace Mesh.Testing.Models;

/// <summary>Chat templates of real model families beside the checkout; tests are skipped where they are absent.</summary>
public static class SharedTemplates
{
    public static string Read(string name) => File.ReadAllText(Files().First(file => Path.GetFileNameWithoutExtension(file) == name));

    public static IEnumerable<string> Files()
    {
        var folder = Path.Combine(Checkout.Root, "..", "shared", "families");
        Skip.IfNot(Directory.Exists(folder), "The shared folder with model families is not beside this repository.");
        return Directory.GetFiles(folder, "*.jinja", SearchOption.AllDirectories).Order(StringComparer.Ordinal);
    }
}
