using SelfPrompt.Agent.Asking;

namespace SelfPrompt.Agent.Tests.Asking;

public sealed class ToolModelTests
{
    [Theory, InlineData(false, "large"), InlineData(true, "small")]
    public void Another_server_loads_a_model_for_a_question_only_while_it_has_none(bool isSmallLoaded, string first) =>
        Assert.Equal(first, ToolModel.Rank([OnOllama("small", 1, isSmallLoaded), OnOllama("large", 9, false)], new()).First().Id);

    private static ListedExpert OnOllama(string id, long size, bool isLoaded) =>
        new(id, isLoaded ? "ready" : "unloaded", id, new(size, size, 8192, 0, true), isLoaded, false, "ollama", null, null, null, null, null);
}
