using Mesh.Chat.Turns;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;

namespace Mesh.Serving.Requests;

/// <summary>What a request's <c>mesh</c> says of labels.</summary>
/// <param name="Named">The answer is at least as bad: a request can make a label worse, never better.</param>
/// <param name="Purpose">What the answer is for: values that are promoted for it count as derived.</param>
/// <param name="Override">The id of the entry that allows a quarantined value, once.</param>
/// <param name="IsShown">Whether the answer's body says its label.</param>
public sealed record LabelFields(Label Named = Label.Trusted, string? Purpose = null, string? Override = null, bool IsShown = false)
{
    private const int MaxPurpose = 64, MaxOverride = 128;

    public static LabelFields Read(in JsonFields mesh) => new(
        // One that is quarantined has a hash, so it is a message that says so.
        mesh.OneOf("label", ("trusted", Label.Trusted), ("derived", Label.Derived), ("external", Label.External)) ?? Label.Trusted,
        mesh.Text("purpose", MaxPurpose), mesh.Text("override", MaxOverride), mesh.Flag("labels"));

    /// <summary>What a message or an item says of itself in a <c>mesh</c> of its own; at least external if it contains a document or its role is unknown.</summary>
    public static Label ReadOf(in JsonFields message)
    {
        var named = message.Object("mesh")?.OneOf(
            "label", ("trusted", Label.Trusted), ("derived", Label.Derived), ("external", Label.External), ("quarantined", Label.Quarantined)) ?? Label.Trusted;
        return Attachments.HasDocument(message) || Roles.Of(message) is null ? named.Join(Label.External) : named;
    }
}
