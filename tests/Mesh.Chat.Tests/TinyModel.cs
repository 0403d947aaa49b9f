using Mesh.Inference.Tokenizer;
using Mesh.Testing;

namespace Mesh.Chat.Tests;

internal static class TinyModel
{
    /// <summary>Of the bundled models.</summary>
    public static ModelTokenizer Tokenizer { get; } = ModelTokenizer.Load(Checkout.Model("generalist"));
}
