namespace Mesh.Servers.Tests.Programs;

[Collection(nameof(RunningPrograms))]
public sealed class VllmTests(RunningPrograms programs) : ServerContract("vLLM")
{
    [Fact]
    public async Task Options_get_its_names_and_forms()
    {
        var (server, ask) = await OpenAsync("chats");
        await server.AllAsync(ask with { Options = Ask.Json("""{"repeat_penalty":2,"top_k":0,"logit_bias":[[7,3]],"seed":9007199254740993}""") });
        var body = programs.Vllm.Calls.Last().Body;
        Assert.Equal("2 -1 3 9007199254740993", $"{body["repetition_penalty"]} {body["top_k"]} {body["logit_bias"]!["7"]} {body["seed"]}");
        await server.RefusesAsync("logit_bias", ask with { Options = Ask.Json("""{"logit_bias":[["7",3]]}""") });
        await server.RefusesAsync("repeat_last_n", ask with { Options = Ask.Json("""{"repeat_penalty":2,"repeat_last_n":8}""") });
        await server.RefusesAsync("continue_final_message", ask.After("The "));
    }

    protected override Task<Uri> StartAsync(string model) => Task.FromResult(programs.Vllm.Url);
}

[Collection(nameof(RunningPrograms))]
public sealed class LmStudioTests(RunningPrograms programs) : ServerContract("LM Studio")
{
    [Fact]
    public async Task A_model_is_unloaded_by_its_instance()
    {
        await (await OpenAsync("chats")).Server.UnloadAsync("chats", default);
        Assert.Equal("chats", (string?)programs.LmStudio.Calls.Last().Body["instance_id"]);
    }

    protected override Task<Uri> StartAsync(string model) => Task.FromResult(programs.LmStudio.Url);
}
