using System.ComponentModel.DataAnnotations;

namespace SelfPrompt.Agent.Tasks;

/// <summary>Section <c>Mesh:SelfPrompt:Tasks</c>.</summary>
internal sealed class SelfTaskOptions
{
    public const string Section = "Mesh:SelfPrompt:Tasks";

    /// <summary>Folder of accepted regression cases. Default: <c>self-prompt</c> in the data folder.</summary>
    [Required]
    public string CasesFolder { get; set; } = Path.Combine(".mesh", "self-prompt");
}
