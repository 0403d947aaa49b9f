using Mesh.Contracts.Experts;

namespace Mesh.Features.Status;

/// <summary>Where a model that runs does not answer as its owner may expect. Each note is one or two sentences.</summary>
public static class ModelNotes
{
    /// <summary>Those that only its header shows.</summary>
    public static IEnumerable<string> OfHeader(ModelCard? card, IReadOnlyList<ModelTag> tags)
    {
        if (card is not { EmbeddingsOnly: false } || !new ModelSource(card.ModelPath).RunsOnWorker)
            yield break;
        if (card.PromptFormat is null)
            yield return "It has no chat template, so it reads conversations in that of its family's first model, or else in ChatML. "
                + "If it was trained on another, set chat_template in a catalogue.";
        foreach (var tag in tags.Where(tag => tag.Parameters.ContextLength > card.ContextLength))
            yield return $"'{tag.Names[0]}' has num_ctx {tag.Parameters.ContextLength}, but its context here is {card.ContextLength} tokens.";
    }

    public static IEnumerable<string> All(ModelCard? card, IReadOnlyList<ModelTag> tags) =>
        tags.SelectMany(tag => tag.Notes.Select(note => $"'{tag.Names[0]}': {note}")).Concat(OfHeader(card, tags));
}
