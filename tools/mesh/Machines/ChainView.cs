using Mesh.Tool.Client;

namespace Mesh.Tool.Machines;

/// <summary>A split model's stages, a line each, under a table.</summary>
internal static class ChainView
{
    public static void Show(Terminal terminal, string model, IEnumerable<StageAnswer> stages, string? pause)
    {
        terminal.Print(Plain.Of($"{model} is split:"));
        foreach (var stage in stages.OrderBy(stage => stage.FirstLayer))
            terminal.Print($"  {Plain.Of(stage.Describe())}");
        if (pause is not null)
            terminal.Print($"  Answers are waiting: {Plain.Of(pause)}");
    }
}
