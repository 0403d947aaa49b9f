using Mesh.Accounts.SignIn;
using Mesh.Contracts.Settings;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Http.Security;

namespace Router.Api.Tests.Features.SignIn;

public sealed class SignInSettingsTests
{
    [Theory]
    [InlineData("Authority=", "Authority"), InlineData("Authority=http://id.example", "Authority"), InlineData("Authority=https://a:HIDDEN@id.example", "Authority")]
    [InlineData("Audience=", "Audience"), InlineData("Claim=", "Claim"), InlineData("Users=;", "Users"), InlineData("ClientSecret=HIDDEN", "ClientSecret")]
    public void A_wrong_setting_ends_the_start_and_is_named(string wrong, string name)
    {
        string[] settings = ["Authority=https://id.example", "Audience=mesh", "Users=staff", wrong];
        var configuration = new ConfigurationBuilder().AddCommandLine([.. settings.Select(one => $"--Mesh:Oidc:{one}")]).Build();
        Assert.True(OidcOptions.IsSet(configuration));
        var fault = Assert.Throws<SettingException>(() => OidcOptions.Read(configuration)).Message;
        Assert.StartsWith($"Mesh__Oidc__{name} ", fault);
        Assert.DoesNotContain("HIDDEN", fault);
    }

    [Fact]
    public async Task Without_the_settings_a_router_has_nothing_of_it()
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Null(router.Services.GetService<ICompanySignIn>());
        Assert.Null(router.Services.GetService<IDataProtectionProvider>());
        Assert.Equal(404, (int)(await router.Client.GetAsync("/console/signed-in")).StatusCode);
    }
}
