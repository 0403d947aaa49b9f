namespace Router.Api.Tests.Admin;

public sealed class SelectTests
{
    [Theory, InlineData("/mesh/select", 200), InlineData("/v1/completions", 400)]
    public async Task A_preview_belongs_to_no_session_so_its_header_is_not_read(string path, int status)
    {
        await using var router = await RouterHost.SharedAsync();
        router.Client.DefaultRequestHeaders.Add("x-mesh-session", new string('s', 600));
        using var answer = await router.PostAsync(path, """{"text": "Hi", "prompt": "Hi"}""");
        Assert.Equal(status, (int)answer.StatusCode);
    }
}
