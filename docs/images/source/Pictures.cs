// The program behind docs/images/take. Arguments: SmolLM2's file, and the names of pictures.
#:package Microsoft.Playwright
#:property PublishAot=false
#:include Computer.cs
#:include Scene.cs
#:include Scenes.cs
#:include ../../../tests/TestEnvironment.cs
#:include ../../../tests/Mesh.Testing/Checkout.cs
#:include ../../../tests/Mesh.Testing/Eventually.cs
#:include ../../../tests/Mesh.Testing/Sidecars/ChildProcess.cs
#:include ../../../tests/Mesh.Testing/Sidecars/Ports.cs

using Microsoft.Playwright;
using Pictures;

using var playwright = await Playwright.CreateAsync();
await using var browser = await playwright.Chromium.LaunchAsync(new()
{
    ExecutablePath = Environment.GetEnvironmentVariable("CHROMIUM"),
    // Text without coloured fringes suits every screen, and makes smaller files.
    Args = ["--disable-gpu", "--disable-lcd-text", "--no-proxy-server"],
});
Assertions.SetDefaultExpectTimeout((float)Computer.Limit.TotalMilliseconds);

var failed = 0;
foreach (var name in args[1..])
{
    await using var scene = new Scene(name, args[0], browser);
    try
    {
        await Scenes.All[name](scene);
    }
    catch (Exception fault)
    {
        failed++;
        Console.Error.WriteLine($"{name}.png stays as it was: {fault.Message}\n{await scene.DescribeAsync()}");
    }
}
return failed == 0 ? 0 : 1;
