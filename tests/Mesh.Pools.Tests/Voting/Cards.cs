using System.Globalization;
using Mesh.Contracts.Experts;

namespace Mesh.Pools.Tests.Voting;

internal static class Cards
{
    /// <param name="name">Such as <c>a360</c> or <c>a360-q8</c>: the family, the parameters, which are also its bytes of memory, and the bits.</param>
    public static ModelCard Of(string name)
    {
        var model = name.Split("-q")[0];
        var (parameters, bits) = (long.Parse(model.Split('-')[0][1..], CultureInfo.InvariantCulture), model == name ? 4 : name[^1] - '0');
        return new()
        {
            Name = model,
            ModelPath = $"/{name}",
            Family = name[..1],
            Parameters = parameters,
            MemoryBytes = parameters,
            Weights = new(name, parameters * bits / 8, default, "llama", $"Q{bits}_0"),
            PromptFormat = "chat",
            TokenizerFingerprint = "",
            TokenizerFile = "",
            VocabularySize = 2,
            ContextLength = 60,
            TokensPerSecond = 0,
            PromptTokensPerSecond = 0,
        };
    }

    public static ExpertId[] Ids(string names) => [.. names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => ExpertId.Parse(name))];
}
