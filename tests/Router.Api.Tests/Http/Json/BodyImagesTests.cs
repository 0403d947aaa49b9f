namespace Router.Api.Tests.Http.Json;

public sealed class BodyImagesTests
{
    private const string Hi = "{'role':'user','content':'Hi'}";

    /// <summary>An @ stands for a string that is longer than the limit.</summary>
    [Theory]
    [InlineData("/chat/completions", "'messages':[{'content':[{'image_url':{'url':@},'type':'image_url'}]}," + Hi + "]", 200)]
    [InlineData("/v1/responses", "'input':[" + Hi + ",{'type':'function_call_output','call_id':'1','output':[{'type':'input_image','image_url':@}]}]", 200)]
    [InlineData("/v1/messages", "'messages':[{'content':[{'type':'tool_result','tool_use_id':'1','content':[{'type':'image','source':{'data':@}}]}]}]", 200)]
    [InlineData("/api/chat", "'Messages':[{'Images':[@,@]}," + Hi + "]", 200)]
    [InlineData("/completion", "'prompt':{'prompt_string':'Hi','multimodal_data':[@]}", 200)]
    [InlineData("/api/chat", "'messages':[{'images':[@],'content':@}]", 413)]
    [InlineData("/api/chat", "'messages':[{'images':[@]},,]", 400)]
    [InlineData("/v1/messages", "'messages':[{'content':[{'type':'document','source':{'type':'text','data':@}}]}]", 413)]
    [InlineData("/v1/messages", "'messages':[{'role':'assistant','content':[{'type':'tool_use','input':{'images':[@]}}]}]", 413)]
    [InlineData("/api/embed", "'input':'Hi','images':[@]", 413)]
    public async Task The_limit_on_a_body_counts_everything_but_its_images(string path, string fields, int status)
    {
        await using var router = await RouterHost.StartAsync(settings: "--Mesh:Router:MaxBodyBytes=2048");
        using var response = await router.PostAsync(path, $"{{'model':'mesh',{fields}}}".Replace("@", $"'{new string('A', 40_000)}'").Replace('\'', '"'));
        Assert.True(status == (int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_body_beyond_the_room_for_images_is_told_their_limit()
    {
        await using var router = await RouterHost.SharedAsync();
        router.Client.DefaultRequestHeaders.ExpectContinue = true;
        using var body = new ByteArrayContent(new byte[149 << 20]) { Headers = { ContentType = new("application/json") } };
        var error = await RouterHost.ErrorAsync(await router.Client.PostAsync("/v1/responses", body), 413);
        Assert.Contains("96 MiB", error.GetProperty("message").GetString());
    }
}
