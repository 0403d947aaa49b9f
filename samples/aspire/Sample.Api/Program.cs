using System.ClientModel;
using System.Data.Common;
using Microsoft.Extensions.AI;
using OpenAI;

var builder = WebApplication.CreateBuilder(args);

// With the package Aspire.OpenAI, these lines are builder.AddOpenAIClient("chat").AddChatClient().
var connection = new DbConnectionStringBuilder { ConnectionString = builder.Configuration.GetConnectionString("chat") };
var client = new OpenAIClient(new ApiKeyCredential((string)connection["Key"]), new() { Endpoint = new((string)connection["Endpoint"]) });
builder.Services.AddSingleton(client.GetChatClient((string)connection["Model"]).AsIChatClient());

var app = builder.Build();
app.MapGet("/", async (IChatClient chat, CancellationToken cancellationToken, string question = "Why is the sky blue?") =>
    (await chat.GetResponseAsync(question, new() { Temperature = 0, MaxOutputTokens = 1000 }, cancellationToken)).Text);
app.Run();
